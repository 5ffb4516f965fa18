//! A splitbrain driver for code on tokio. Replace election.rs with your library, and adapt this file.
//!
//!     splitbrain check adapter.py --search hunt --out run.jsonl
//!     cargo run -- run.jsonl

mod election;

use election::{ELECTION_TIMEOUT, Platform, Server, Vote};
use harness::tokio::{AsyncNode, Message, Paused, Port};
use harness::{Context, Event, fail};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

fn main() {
    harness::main::<Paused<Node>>();
}

/// Everything that survives a crash.
type Disk = Arc<Mutex<Vote>>;

struct SimulatedPlatform {
    port: Port,
    disk: Disk,
}

impl Platform for SimulatedPlatform {
    async fn request_vote(&self, peer: u64, term: u64) -> bool {
        let label = format!("request_vote(term {term})");
        self.port.call(peer, "request_vote", json!(term), &label).await == true
    }

    fn load(&self) -> Vote {
        *self.disk.lock().unwrap()
    }

    fn save(&self, vote: Vote) {
        *self.disk.lock().unwrap() = vote;
    }
}

struct Node {
    server: Arc<Server<SimulatedPlatform>>,
    port: Port,
}

impl AsyncNode for Node {
    type Disk = Disk;

    async fn start(cx: &Context, port: Port, disk: Disk) -> Node {
        let platform = SimulatedPlatform { port: port.clone(), disk };
        Node { server: Server::spawn(cx.id, cx.peers(), platform), port }
    }

    async fn timeout(&self, event: Event) {
        match event.name.as_str() {
            "campaign" => self.port.sleep_until_send(ELECTION_TIMEOUT, &["request_vote"]).await,
            name => fail(format!("unknown event {name}")),
        }
    }

    /// Would pass `event.operation` to the library, and then call `port.answer` or `port.refuse`.
    async fn request(&self, event: Event) {
        fail(format!("unknown event {}", event.name))
    }

    async fn receive(&self, message: Message) {
        let term = message.body.as_u64().unwrap_or_else(|| fail("a message has no term"));
        let is_granted = self.server.handle_request_vote(message.from, term);
        self.port.reply(&message, json!(is_granted), &format!("vote(term {term}, {is_granted})"));
    }

    fn enabled(&self, _: &Context) -> Vec<&str> {
        if self.server.leads() {
            return vec![];
        }
        vec!["campaign"]
    }

    fn view(&self, _: &Context) -> Value {
        json!({"leads": self.server.leads(), "term": self.server.term()})
    }
}
