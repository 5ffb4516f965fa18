//! A splitbrain driver for openraft, with the library's own tasks and timers.

mod log_store;
mod network;
mod state_machine;
mod types;

use harness::tokio::{AsyncNode, Message, Paused, Port};
use harness::{Context, Event, array, fail, text};
use log_store::LogStore;
use network::Network;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::alias::EntryOf;
use openraft::{
    ChangeMembers, Config, EntryPayload, Raft, RaftMetrics, ReadPolicy, SnapshotPolicy,
};
use serde_json::{Value, json};
use state_machine::StateMachine;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::sleep;
use types::{Seeded, Types, ballot};

/// Every input takes a millisecond, so the library's intervals are long.
const HEARTBEAT_MS: u64 = 10_000;
const ELECTION_MS: u64 = 5 * HEARTBEAT_MS;
/// The time within which the library notices that a heartbeat is due.
const TICK_MS: u64 =
    if cfg!(feature = "old") { HEARTBEAT_MS * 3 / 2 } else { HEARTBEAT_MS * 65 / 64 };
/// A follower waits for its lease, and then for an election timeout. A node that has seen a longer
/// log waits for more than this, and so needs two events, which preserves the library's back-off.
const CAMPAIGN_MS: u64 = 2 * ELECTION_MS + 2 * TICK_MS;

fn main() {
    if std::env::var_os("SPLITBRAIN_LOG").is_some() {
        let level_name = std::env::var("RUST_LOG").unwrap_or_default();
        let level = level_name.parse().unwrap_or(tracing::Level::INFO);
        let subscriber = tracing_subscriber::fmt().with_max_level(level).without_time();
        subscriber.with_writer(std::io::stderr).init();
    }
    harness::main::<Paused<Node>>();
}

/// A parameter of the adapter sets the field of the same name.
fn config(parameters: &Value) -> Config {
    let snapshot_policy = match parameters["snapshot_interval"].as_u64() {
        None | Some(0) => SnapshotPolicy::Never,
        Some(entries) => SnapshotPolicy::LogsSinceLast(entries),
    };
    let mut fields = json!(Config {
        heartbeat_interval: HEARTBEAT_MS,
        install_snapshot_timeout: ELECTION_MS,
        // The hunt decides which node campaigns first.
        election_timeout_min: ELECTION_MS,
        election_timeout_max: ELECTION_MS + 1,
        snapshot_policy,
        ..Config::default()
    });
    for (name, field) in fields.as_object_mut().unwrap() {
        if let Some(value) = parameters.get(name) {
            *field = value.clone();
        }
    }
    network::decode::<Config>(fields).validate().unwrap_or_else(|error| fail(error))
}

struct Node {
    raft: Raft<Types, StateMachine>,
    port: Port,
    log: LogStore,
    machine: StateMachine,
}

impl Node {
    fn metrics(&self) -> RaftMetrics<Types> {
        self.raft.metrics().borrow_watched().clone()
    }

    async fn serve_client(&self, event: Event) {
        let operation = &event.operation;
        let key = text(operation, "key");
        if event.name == "put" {
            // After an error, another leader may still commit the write.
            if self.raft.client_write(format!("{key}={}", operation["value"])).await.is_ok() {
                self.port.answer(operation, json!(true));
            }
        } else if self.raft.ensure_linearizable(ReadPolicy::ReadIndex).await.is_ok() {
            self.port.answer(operation, json!(self.machine.get(key)));
        } else {
            self.port.refuse(operation);
        }
    }
}

/// Runs the command of an operator, which the library may refuse.
async fn administer(raft: Raft<Types, StateMachine>, event: Event) {
    let targets = BTreeSet::from([event.target]);
    match event.name.as_str() {
        "compact" => drop(raft.trigger().snapshot().await),
        "transfer" => drop(raft.trigger().transfer_leader(event.target).await),
        "add" => drop(raft.add_learner(event.target, (), false).await),
        "promote" => drop(raft.change_membership(ChangeMembers::AddVoterIds(targets), true).await),
        "demote" => drop(raft.change_membership(ChangeMembers::RemoveVoters(targets), true).await),
        "remove" => drop(raft.change_membership(ChangeMembers::RemoveVoters(targets), false).await),
        name => fail(format!("unknown event {name}")),
    }
}

fn entry_view(entry: &EntryOf<Types>) -> Value {
    let content = match &entry.payload {
        EntryPayload::Blank => "blank".into(),
        EntryPayload::Normal(write) => write.clone(),
        EntryPayload::Membership(membership) => format!("{:?}", membership.get_joint_config()),
    };
    json!([ballot(&entry.log_id.leader_id), content])
}

impl AsyncNode for Node {
    type Disk = (LogStore, StateMachine);

    async fn start(cx: &Context, port: Port, (log, machine): Self::Disk) -> Node {
        log.open(cx.nodes.len() as u64, cx.parameters["late_flush"] == true);
        let config = config(&cx.parameters).into();
        let raft = Raft::new(cx.id, config, Network(port.clone()), log.clone(), machine.clone());
        let raft = Seeded::scope(0, raft).await.expect("the node cannot start");
        Node { raft, port, log, machine }
    }

    async fn timeout(&self, event: Event) {
        match event.name.as_str() {
            "heartbeat" => {
                // If the clock ran on, the heartbeat could time out before the checker sees it.
                self.port.sleep_until_send(Duration::from_millis(TICK_MS), &["heartbeat"]).await;
            }
            "expire" => sleep(Duration::from_millis(ELECTION_MS + 1)).await,
            "campaign" => {
                let limit = Duration::from_millis(CAMPAIGN_MS);
                self.port.sleep_until_send(limit, &["vote", "pre_vote", "append"]).await;
            }
            "flush" => self.log.lock().flush(),
            _ => drop(tokio::spawn(Seeded::scope(0, administer(self.raft.clone(), event)))),
        }
    }

    async fn request(&self, event: Event) {
        Seeded::scope(0, self.serve_client(event)).await;
    }

    async fn receive(&self, message: Message) {
        Seeded::scope(0, network::serve(&self.raft, &self.port, message)).await;
    }

    fn enabled(&self, _: &Context) -> Vec<&str> {
        let metrics = self.metrics();
        let mut events = if metrics.state.is_leader() {
            vec!["heartbeat", "put", "get", "transfer", "add", "promote", "demote", "remove"]
        } else if metrics.vote.committed {
            vec!["campaign", "expire"]
        } else {
            vec!["campaign"]
        };
        let state = self.machine.lock();
        if state.applied.len() > state.snapshot.len() {
            events.push("compact");
        }
        if !self.log.lock().callbacks.is_empty() {
            events.push("flush");
        }
        events
    }

    fn view(&self, cx: &Context) -> Value {
        let metrics = self.metrics();
        metrics.running_state.expect("the node has stopped");
        let log = self.log.lock();
        let applied = &self.machine.lock().applied;
        let purged = applied.iter().take(log.purged.map_or(0, |id| id.index as usize + 1));
        // Index 0 has the first membership, and views count from 1.
        let entries: Vec<_> = purged.chain(&log.entries).skip(1).map(entry_view).collect();
        let committed: Vec<_> = applied.iter().map(entry_view).enumerate().skip(1).collect();
        let membership = metrics.membership_config.membership();
        let names = |ids: &BTreeSet<u64>| Vec::from_iter(ids.iter().map(|&id| cx.name(id)));
        json!({
            "id": cx.name(cx.id),
            "leads": metrics.state.is_leader(),
            "term": ballot(&metrics.vote.leader_id),
            "follows": metrics.current_leader.map(|id| cx.name(id)),
            "voters": Vec::from_iter(membership.get_joint_config().iter().map(names)),
            "learners": names(&membership.learner_ids().collect()),
            "log": entries,
            "version": committed.len(),
            "committed": committed,
        })
    }

    fn recovered(&self, cx: &Context, core: &[&Value]) -> bool {
        let own = self.view(cx);
        let config = self.metrics().membership_config;
        let is_member =
            |view: &Value| config.membership().get_node(&cx.id_of(&view["id"])).is_some();
        let lags = |view: &Value| view["version"] != array(&own, "log").len();
        own["leads"] == true && !core.iter().any(|view| is_member(view) && lags(view))
    }
}
