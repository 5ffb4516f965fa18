//! Answers the requests of the checker.

use crate::context::Sent;
use crate::host::Host;
use crate::plans::{self, Interpreter};
use crate::{Context, Node, array, panics, pipe, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};
use std::mem::take;

pub fn serve<N: Node>() {
    let mut hosts = BTreeMap::<String, Host<N>>::new();
    let mut interpreter = None::<Interpreter<N>>;
    // A checker that does not know plans would reject the member that offers them.
    let offers_plans = std::env::var_os("SPLITBRAIN_PLANS").is_some_and(|value| value == "1");
    while let Some(request) = pipe::read() {
        if request.get("plan").is_some() {
            hosts.clear();
            interpreter = plans::answer(interpreter, &request);
            continue;
        }
        interpreter = None;
        let name = text(&request, "id");
        if request["continue"] != true {
            hosts.remove(name);
        }
        let host = hosts.entry(name.into()).or_insert_with(|| Host::new(&request, &request["id"]));
        let reply = panics::catch(|| answer(host, &request, offers_plans));
        pipe::write(reply.unwrap_or_else(|panic| json!({"panic": panic})).to_string());
    }
}

fn answer<N: Node>(host: &mut Host<N>, request: &Value, offers_plans: bool) -> Value {
    for input in array(request, "inputs") {
        host.apply(input);
    }
    let mut reply = json!({"continue": true, "enabled": host.node().enabled(&host.cx)});
    reply["view"] = host.view();
    reply["sends"] = take(&mut host.cx.sends).into_iter().map(|s| send_json(&host.cx, s)).collect();
    reply["answers"] = take(&mut host.cx.answers).into();
    if request["key"] != false
        && let Some((state, disk)) = host.node().state()
    {
        reply["key"] = digest(&format!("{state} {disk}"));
        reply["disk"] = digest(&disk);
        reply["state"] = state.into();
    }
    if offers_plans {
        reply["plans"] = plans::VERSION.into();
    }
    reply
}

fn send_json(cx: &Context, sent: Sent) -> Value {
    let mut send = json!({"to": cx.nodes[sent.receiver], "label": sent.label});
    send["message"] = sent.message;
    send
}

/// A 128-bit hash.
fn digest(state: &str) -> Value {
    let mut hasher = DefaultHasher::new();
    hasher.write(state.as_bytes());
    let first = hasher.finish();
    hasher.write_u8(0);
    format!("{first:016x}{:016x}", hasher.finish()).into()
}
