//! cephadm's ingress in front of S3.

use petanotify::facts::CallReply::{Answered, NoBackend, Silent, Unreachable};
use serde_json::{Value, json};

use super::crew::{Crew, OPS, PAGER};
use super::nfs::{KEEPALIVED, SPECS, keepalived, port};
use super::site::{Site, World, assert_says, stop_osd, take_file_system_offline};

const URGENT: &str = "yes, now";
const FRONT: u16 = 8080;
const RESTART: &str = "ceph orch restart ingress.rgw.s3";

fn specs(port: Option<u16>) -> Value {
    let ingress = port.map(|frontend_port| {
        json!({
            "service_type": "ingress", "service_name": "ingress.rgw.s3",
            "spec": {"backend_service": "rgw.s3", "virtual_ip": "127.0.0.1/8", "frontend_port": frontend_port},
        })
    });
    let gateways = json!({"service_type": "rgw", "service_name": "rgw.s3"});
    ingress.into_iter().chain([gateways]).collect()
}

fn serve(world: &mut World) {
    world.has_cephadm = true;
    world.s3_hosts = Some(vec![2, 3]);
    let pools = json!({"pools": [{"name": ".rgw.root", "stats": {"percent_used": 0}}]});
    world.answers.insert("df detail", pools);
    world.answers.insert("orch host ls", json!([]));
    world.answers.insert(SPECS, specs(Some(FRONT)));
}

fn listen_on(number: Option<u16>) -> impl FnOnce(&mut World) {
    move |world| _ = world.answers.insert(SPECS, specs(number))
}

fn crew() -> Crew {
    Crew::at(Site::set_up(serve), &[OPS, PAGER])
}

#[test]
fn silent_address_rings_by_the_third_pass_until_it_answers() {
    let mut crew = crew();
    crew.play(1..=5, port(FRONT, Silent));
    assert_eq!([crew.rung(OPS, ..), crew.rung(PAGER, ..)], [[3], [3]]);
    let said = [
        "URGENT: S3 ingress rgw.s3 does not answer",
        "cannot use S3 ingress rgw.s3",
        RESTART,
        "petanotify ack ingress.rgw.s3",
    ];
    assert_says(&crew.text(OPS, ..), &said, &["NFS", "read and write"]);
    crew.run("ack ingress.rgw.s3");
    crew.play(6..=10, |it| _ = it.answers.remove(SPECS));
    assert!(crew.has_open_page());
    crew.play(11..=16, port(FRONT, Answered));
    assert_says(&crew.text(OPS, 11..), &["ingress of S3 answers again"], &[]);
    assert!(!crew.has_open_page());
}

#[test]
fn haproxy_without_a_gateway_is_not_restarted() {
    let mail = Site::set_up(serve).play(3, port(FRONT, NoBackend));
    let said = [URGENT, "reaches no gateway", "ceph orch restart rgw.s3"];
    assert_says(&mail, &said, &[RESTART]);
}

#[test]
fn ingress_without_haproxy_is_watched_and_its_gateways_are_restarted() {
    let site = Site::set_up(|world| {
        serve(world);
        let mut services = specs(Some(1));
        services[0]["spec"]["keepalive_only"] = json!(true);
        services[0]["spec"]["frontend_port"].take();
        services[1]["spec"] = json!({"rgw_frontend_port": FRONT});
        world.answers.insert(SPECS, services);
    });
    let mail = site.play(3, port(FRONT, Silent));
    assert_says(&mail, &[URGENT, "ceph orch restart rgw.s3"], &[RESTART]);
}

#[test]
fn loss_of_all_gateways_explains_the_ingress_while_it_lasts() {
    let mut crew = crew();
    crew.play([1], port(FRONT, NoBackend));
    crew.play(2..=10, |it| it.s3_hosts = Some(Vec::new()));
    assert_eq!(crew.told(OPS, ..), [3]);
    assert_says(
        &crew.text(OPS, ..),
        &["no S3 gateway is running"],
        &[RESTART],
    );
    crew.play(11..=30, |world| {
        world.s3_hosts = Some(vec![2, 3]);
        port(FRONT, Silent)(world);
    });
    assert_says(
        &crew.text(OPS, 11..),
        &[URGENT, RESTART],
        &["read and write"],
    );
    assert!(crew.has_open_page());
}

#[test]
fn offline_file_system_does_not_explain_s3() {
    let mail = Site::set_up(serve).play(5, |world| {
        take_file_system_offline(world);
        port(FRONT, Silent)(world);
    });
    assert_says(&mail, &[RESTART], &[]);
}

#[test]
fn address_that_has_never_answered_or_is_removed_gets_no_alert() {
    for reply in [Silent, NoBackend, Unreachable] {
        let site = Site::set_up(|world| {
            serve(world);
            port(FRONT, reply)(world);
        });
        assert_eq!(site.play(20, |_| {}), "");

        let removed = Site::set_up(serve);
        let mails = removed.play(2, port(FRONT, reply)) + &removed.play(20, listen_on(None));
        assert_eq!(mails, "");
    }
}

#[test]
fn change_to_a_port_that_does_not_answer_rings() {
    let site = Site::set_up(serve);
    site.play(0, port(FRONT + 1, Silent));
    assert_says(&site.play(3, listen_on(Some(FRONT + 1))), &[URGENT], &[]);
}

#[test]
fn removal_of_a_silent_ingress_is_no_cure() {
    let site = Site::set_up(serve);
    site.play(3, port(FRONT, Silent));
    let end = site.play(10, listen_on(None));
    assert_says(&end, &["no longer expected"], &["answers again", URGENT]);
}

#[test]
fn address_in_doubt_is_not_hidden_by_a_mail_about_a_disk() {
    let mail = Site::set_up(serve).play(2, |world| {
        stop_osd(world);
        port(FRONT, Silent)(world);
    });
    assert_says(&mail, &["may be unable to use S3"], &["read and write"]);
}

#[test]
fn unreachable_address_rings_only_while_no_keepalived_runs() {
    let report = |states: [&'static str; 2]| {
        move |it: &mut World| {
            _ = it
                .answers
                .insert(KEEPALIVED, keepalived("ingress.rgw.s3", states))
        }
    };
    let mut crew = crew();
    crew.play([1], report(["error", "running"]));
    crew.play([2, 3, 4, 30, 60], port(FRONT, Unreachable));
    assert_says(&crew.text(OPS, ..), &["because of a firewall"], &[URGENT]);
    crew.play([61, 62], report(["error", "stopped"]));
    let said = [URGENT, "no keepalived runs", RESTART];
    assert_says(&crew.text(OPS, 61..), &said, &["firewall"]);
    crew.play([63, 64, 70, 80], |it| _ = it.answers.remove(KEEPALIVED));
    assert!(crew.has_open_page());
}
