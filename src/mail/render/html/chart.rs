//! Draws the bar and the chart of a storage from table cells, because Outlook and Gmail show
//! neither SVG nor embedded images.

use super::TABLE;
use super::markup::Markup;
use crate::mail::render::blocks::Chart;

/// The height of 100 % in pixels.
const HEIGHT: u32 = 150;
/// The width of the bar in steps of half a percent.
const BAR_STEPS: u32 = 200;
/// The thickness of a limit, in pixels or steps.
const LINE: u32 = 2;

const MEASURED: &str = "#2f6fde";
const FORECAST: &str = "#9dbcf2";

/// The colours of the limits, from the lowest. All are visible on white and on dark.
const LIMITS: [&str; 3] = ["#d99100", "#e5484d", "#8b93a1"];

/// Returns `percent` of `whole`.
#[expect(
    clippy::cast_possible_truncation,
    reason = "a number from 0 to `whole`"
)]
fn share(percent: f64, whole: u32) -> u32 {
    let part = (percent.clamp(0.0, 100.0) / 100.0 * f64::from(whole)).round() as i64;
    u32::try_from(part).unwrap_or(0)
}

/// Divides a scale of `whole` steps into bands, from 0 upwards: the used part in `colour`, the
/// lines of the limits, and empty ones. Returns the length and the colour of each.
fn bands<'a>(
    chart: &Chart,
    percent: f64,
    colour: &'a str,
    whole: u32,
) -> Vec<(usize, Option<&'a str>)> {
    let used = share(percent, whole);
    let colour_at = |step: u32| {
        let mut limits = chart.limits.iter().zip(LIMITS).rev();
        let line = limits.find(|((limit, _), _)| {
            let end = share(*limit, whole);
            step < end && step + LINE >= end
        });
        line.map(|(_, it)| it).or((step < used).then_some(colour))
    };
    let steps: Vec<Option<&str>> = (0..whole).map(colour_at).collect();
    let bands = steps.chunk_by(PartialEq::eq);
    bands.map(|band| (band.len(), band[0])).collect()
}

pub(super) fn write_chart(out: &mut Markup, chart: &Chart) {
    write_bar(out, chart);
    write_limits(out, chart);
    if chart.past.iter().any(Option::is_some) {
        write_columns(out, chart);
    }
}

fn write_bar(out: &mut Markup, chart: &Chart) {
    out.raw("<table role=\"presentation\" class=\"box\" bgcolor=\"#eef1f5\" width=\"100%\" cellspacing=\"0\" cellpadding=\"0\"><tr>\n");
    for (steps, colour) in bands(chart, chart.percent, MEASURED, BAR_STEPS) {
        let width = 100.0 * steps as f64 / f64::from(BAR_STEPS);
        write_band(out, &format!("width=\"{width}%\" height=\"20\""), colour);
        out.raw("\n");
    }
    out.raw("</tr></table>\n");
}

fn write_band(out: &mut Markup, size: &str, colour: Option<&str>) {
    let paint = colour.map(|it| format!(" bgcolor=\"{it}\""));
    let paint = paint.unwrap_or_default();
    // Outlook gives a cell the height of a line of text, unless the font is smaller.
    out.raw(&format!("<td {size}{paint} style=\"font-size:0\"></td>"));
}

/// The limits ascend, so their order tells them apart even without colours.
fn write_limits(out: &mut Markup, chart: &Chart) {
    out.raw(TABLE).raw("<tr><td class=\"mu\" style=\"padding: 3px 0 6px; font-size: 12px; line-height: 18px; color: #5d6b7e\">");
    for ((_, label), colour) in chart.limits.iter().zip(LIMITS) {
        out.raw("<span style=\"white-space: nowrap\"><span aria-hidden=\"true\" style=\"color: ")
            .raw(colour)
            .raw("\">&#9632;</span> ")
            .text(label)
            .raw("</span> &nbsp;\n");
    }
    out.raw("</td></tr></table>\n");
}

fn write_columns(out: &mut Markup, chart: &Chart) {
    out.raw(
        "<table role=\"presentation\" width=\"100%\" cellspacing=\"0\" cellpadding=\"0\"><tr>\n",
    );
    let past = chart.past.iter().map(|it| it.unwrap_or(0.0));
    let measured = past.chain([chart.percent]).map(|it| (it, MEASURED));
    let forecast = chart.forecast.iter().map(|it| (*it, FORECAST));
    let width = 100.0 / (chart.past.len() + 1 + chart.forecast.len()) as f64;
    for (percent, colour) in measured.chain(forecast) {
        out.raw(&format!("<td width=\"{width:.2}%\">"))
            .raw("<table width=\"100%\" cellspacing=\"0\" cellpadding=\"0\">\n");
        for (pixels, paint) in bands(chart, percent, colour, HEIGHT).into_iter().rev() {
            out.raw("<tr>");
            write_band(out, &format!("height=\"{pixels}\""), paint);
            out.raw("</tr>\n");
        }
        out.raw("</table></td>\n");
    }
    out.raw("</tr><tr>\n");
    write_label(out, chart.past.len() + 1, &chart.past_label, MEASURED);
    if !chart.forecast.is_empty() {
        write_label(out, chart.forecast.len(), &chart.future_label, FORECAST);
    }
    out.raw("</tr></table>\n");
}

fn write_label(out: &mut Markup, columns: usize, label: &str, colour: &str) {
    out.raw(&format!(
        "<td colspan=\"{columns}\" class=\"mu\" align=\"center\" valign=\"top\" style=\"padding: 3px 0 4px; font-size: 12px; line-height: 18px; color: #5d6b7e\"><span aria-hidden=\"true\" style=\"color: {colour}\">&#9632;</span> "
    ))
    .text(label)
    .raw("</td>\n");
}
