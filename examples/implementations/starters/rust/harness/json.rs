//! Accessors that end the driver if the JSON has another shape.

use crate::fail;
use serde_json::Value;

pub fn parse(line: &str) -> Value {
    serde_json::from_str(line).unwrap_or_else(|error| fail(format!("{error}: {line}")))
}

pub fn text<'a>(object: &'a Value, key: &str) -> &'a str {
    object[key].as_str().unwrap_or_else(|| fail(format!("no string {key} in {object}")))
}

pub fn array<'a>(object: &'a Value, key: &str) -> &'a [Value] {
    object[key].as_array().unwrap_or_else(|| fail(format!("no array {key} in {object}")))
}

/// An absent number is 0.
pub fn number(value: &Value) -> usize {
    match value.as_u64() {
        Some(number) => number.try_into().unwrap_or(usize::MAX),
        None if value.is_null() => 0,
        None => fail(format!("{value} is not a natural number")),
    }
}

/// An absent array is empty.
pub fn list<T>(value: &Value, read_item: impl Fn(&Value) -> T) -> Vec<T> {
    match value {
        Value::Array(items) => items.iter().map(read_item).collect(),
        Value::Null => vec![],
        _ => fail(format!("{value} is not an array")),
    }
}
