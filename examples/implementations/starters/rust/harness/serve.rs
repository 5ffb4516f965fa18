//! Answers the requests of the checker.

use crate::host::Host;
use crate::{array, fail, panics, parse, text, Node};
use serde_json::{json, Value};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};
use std::mem::take;

pub fn serve<N: Node>() {
    let mut hosts = BTreeMap::<String, Host<N>>::new();
    for line in std::io::stdin().lines() {
        let request = parse(&line.unwrap_or_else(|error| fail(error)));
        let name = text(&request, "id");
        if request["continue"] != true {
            hosts.remove(name);
        }
        let host = hosts.entry(name.into()).or_insert_with(|| Host::new(&request, &request["id"]));
        let reply = panics::catch(|| answer(host, &request));
        // Formatting straight to stdout would write a long reply in many pieces.
        let line = reply.unwrap_or_else(|panic| json!({"panic": panic})).to_string() + "\n";
        print!("{line}");
    }
}

fn answer<N: Node>(host: &mut Host<N>, request: &Value) -> Value {
    for input in array(request, "inputs") {
        host.apply(input);
    }
    let mut reply = json!({"continue": true, "enabled": host.node().enabled(&host.cx)});
    reply["view"] = host.view();
    reply["sends"] = take(&mut host.cx.sends).into();
    reply["answers"] = take(&mut host.cx.answers).into();
    if request["key"] != false {
        if let Some((state, disk)) = host.node().state() {
            reply["key"] = digest(&format!("{state} {disk}"));
            reply["disk"] = digest(&disk);
            reply["state"] = state.into();
        }
    }
    reply
}

/// A 128-bit hash.
fn digest(state: &str) -> Value {
    let mut hasher = DefaultHasher::new();
    hasher.write(state.as_bytes());
    let first = hasher.finish();
    hasher.write_u8(0);
    format!("{first:016x}{:016x}", hasher.finish()).into()
}
