//! Reads and edits JSON of any shape without a panic. What has the wrong type is left as it is, for
//! the reader of the state to refuse.

use jiff::Timestamp;
use serde_json::{Map, Value};

pub(super) type Object = Map<String, Value>;

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn time(value: &Value) -> Option<Timestamp> {
    text(value).parse().ok()
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// Returns the values at a path such as `queue/*/to`, in which `*` is any item or member.
pub(super) fn values_at<'a>(root: &'a mut Value, path: &str) -> Vec<&'a mut Value> {
    let step = |value: &'a mut Value, name: &str| match (value, name) {
        (Value::Array(all), "*") => all.iter_mut().collect(),
        (Value::Object(all), "*") => all.values_mut().collect(),
        (other, _) => Vec::from_iter(other.get_mut(name)),
    };
    path.split_terminator('/').fold(vec![root], |found, name| {
        found.into_iter().flat_map(|it| step(it, name)).collect()
    })
}

pub(super) fn objects_at<'a>(
    root: &'a mut Value,
    path: &str,
) -> impl Iterator<Item = &'a mut Object> + use<'a> {
    values_at(root, path)
        .into_iter()
        .filter_map(Value::as_object_mut)
}

/// Removes a member. One that is missing is null.
pub(super) fn take(object: &mut Object, name: &str) -> Value {
    object.remove(name).unwrap_or_default()
}

/// Sets a member, unless the value is null.
pub(super) fn put(object: &mut Object, name: &str, value: Value) {
    if !value.is_null() {
        object.insert(name.to_owned(), value);
    }
}

/// Moves these `members` into a new one.
pub(super) fn group(object: &mut Object, name: &str, members: &str) {
    let moved = members
        .split_whitespace()
        .filter_map(|it| object.remove_entry(it));
    let part = Value::Object(moved.collect());
    put(object, name, part);
}

/// Calls `change` for `value`, and for all that it contains.
pub(super) fn walk(value: &mut Value, change: &impl Fn(&mut Value)) {
    change(value);
    for inner in values_at(value, "*") {
        walk(inner, change);
    }
}
