//! A splitbrain driver. Replace the toy with calls to your library.
//!
//!     splitbrain check adapter.py --search hunt --out run.jsonl
//!     cargo run -- run.jsonl

use harness::{Context, Event, array, fail, text};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

// This toy has four planted bugs. It elects a leader, which serves one operation
// at a time, and answers once every node has it in its log.

/// Everything that survives a crash.
#[derive(Debug, Default)]
struct Disk {
    term: u64,
    voted: Option<u64>,
    log: Vec<Value>,
}

#[derive(Debug)]
struct Node {
    disk: Rc<RefCell<Disk>>,
    term: u64,
    voted: Option<u64>,
    votes: BTreeSet<u64>,
    /// The nodes that have stored the pending operation, if there is one.
    acks: BTreeSet<u64>,
    applied: usize,
}

impl harness::Node for Node {
    type Disk = Disk;

    /// Starts or restarts the node from its disk.
    fn start(_cx: &mut Context, disk: Rc<RefCell<Disk>>) -> Node {
        let Disk { term, voted, .. } = *disk.borrow();
        Node { disk, term, voted, votes: BTreeSet::new(), acks: BTreeSet::new(), applied: 0 }
    }

    /// Runs a `@timeout` or `@request` of the adapter.
    fn event(&mut self, cx: &mut Context, event: &Event) {
        match event.name.as_str() {
            "campaign" => {
                self.store(self.term + 1, Some(cx.id));
                self.votes = BTreeSet::from([cx.id]);
                self.broadcast(cx, json!({"type": "request_vote"}));
            }
            // Planted bug: a lost append is never sent again. Broadcast as in `propose` to fix it.
            "heartbeat" => self.broadcast(cx, json!({"type": "heartbeat"})),
            "put" => self.propose(cx, &event.operation),
            // Planted bug: a new leader has not applied earlier writes. Propose the read to fix it.
            "get" => self.execute(cx, &event.operation),
            name => fail(format!("unknown event {name}")),
        }
    }

    fn receive(&mut self, cx: &mut Context, from: u64, message: &Value) {
        let term = message["term"].as_u64().unwrap_or_else(|| fail("a message has no term"));
        if term < self.term {
            return;
        }
        if term > self.term {
            self.store(term, None);
            self.votes.clear();
            self.acks.clear();
        }
        if message["type"] == "request_vote" && self.voted.is_none() {
            self.store(term, Some(from));
            cx.send(from, json!({"type": "vote", "term": term}), "");
        } else if message["type"] == "vote" && !self.votes.is_empty() {
            // Planted bug: the network can duplicate a vote. Delete the assertion to fix it.
            assert!(!self.votes.contains(&from), "a node voted twice");
            self.votes.insert(from);
        } else if message["type"] == "append" {
            let log = array(message, "log");
            // A late append must not shorten the log.
            if !self.disk.borrow().log.starts_with(log) {
                self.disk.borrow_mut().log = log.to_vec();
                self.acks.clear();
            }
            cx.send(from, json!({"type": "ack", "term": term, "index": log.len()}), "");
        } else if message["type"] == "ack" && !self.acks.is_empty() {
            let log = &self.disk.borrow().log;
            if message["index"] == log.len() {
                self.acks.insert(from);
            }
            if self.acks.len() == cx.nodes.len() {
                self.acks.clear();
                self.applied = log.len();
                self.execute(cx, &log[log.len() - 1]);
            }
        }
    }

    /// The events that can occur now.
    fn enabled(&self, cx: &Context) -> Vec<&str> {
        if !self.leads(cx) {
            vec!["campaign"]
        } else if cx.parameters["has_clients"] != true {
            vec![]
        } else if self.acks.is_empty() {
            vec!["heartbeat", "put", "get"]
        } else {
            vec!["heartbeat"]
        }
    }

    /// The fields of the adapter's `view_class`.
    fn view(&self, cx: &Context) -> Value {
        let voted = self.voted.map(|id| cx.name(id));
        let mut view = json!({"leads": self.leads(cx), "term": self.term, "voted": voted});
        if cx.parameters["has_clients"] == true {
            view["version"] = self.disk.borrow().log.len().into();
        }
        view
    }

    /// The whole state of the node and its disk. You may delete this: only exhaustive searches need it.
    fn state(&self) -> Option<(String, String)> {
        Some((format!("{self:?}"), format!("{:?}", self.disk.borrow())))
    }

    /// Whether, at the end of a replay, this node accepts writes and the core has caught up with it.
    fn recovered(&self, cx: &Context, core: &[&Value]) -> bool {
        let own = self.view(cx);
        self.enabled(cx).contains(&"put")
            && core
                .iter()
                .all(|view| view["term"] == own["term"] && view["version"] == own["version"])
    }
}

impl Node {
    fn broadcast(&self, cx: &mut Context, mut message: Value) {
        message["term"] = self.term.into();
        for peer in cx.peers() {
            cx.send(peer, message.clone(), "");
        }
    }

    fn propose(&mut self, cx: &mut Context, operation: &Value) {
        self.disk.borrow_mut().log.push(operation.clone());
        self.acks = BTreeSet::from([cx.id]);
        self.broadcast(cx, json!({"type": "append", "log": self.disk.borrow().log}));
    }

    /// Answers a put with true, and a get with the latest value or null.
    fn execute(&self, cx: &mut Context, operation: &Value) {
        let log = &self.disk.borrow().log;
        let entries =
            log.iter().take(self.applied).filter(|entry| entry["key"] == operation["key"]);
        let latest = entries.rev().find_map(|entry| entry.get("value"));
        let result = if operation["value"].is_null() { json!(latest) } else { json!(true) };
        cx.answer(text(operation, "id"), result);
    }

    fn store(&mut self, term: u64, voted: Option<u64>) {
        self.term = term;
        self.voted = voted;
        let mut disk = self.disk.borrow_mut();
        disk.term = term;
        // Planted bug: the vote is not stored. Replace `None` with `voted` to fix it.
        disk.voted = None;
    }

    fn leads(&self, cx: &Context) -> bool {
        2 * self.votes.len() > cx.nodes.len()
    }
}

fn main() {
    harness::main::<Node>();
}
