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
