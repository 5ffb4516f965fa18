//! Reproduces findings without the checker: `cargo run --example findings -- NAME [control]`.
//!
//! The nodes run in real time, with default settings, and call each other directly. They share only
//! the in-memory stores with the driver. With `control`, a scenario lacks the step that causes its bug.

#![allow(dead_code)] // Parts of the shared modules serve only the driver.

mod log_store;
mod state_machine;
mod types;

use log_store::LogStore;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, v2::RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::VoteOf;
use openraft::{Config, Raft, RaftLogReader, RaftNetworkFactory};
use state_machine::StateMachine;
use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::sync::Mutex;
use std::time::Duration;
use types::{Entries, Seeded, Snapshot, Types};

static NODES: Mutex<BTreeMap<u64, Raft<Types, StateMachine>>> = Mutex::new(BTreeMap::new());
const TIMEOUT: Option<Duration> = Some(Duration::from_secs(10));

fn node(id: u64) -> Raft<Types, StateMachine> {
    NODES.lock().unwrap()[&id].clone()
}

struct Network;
struct Connection(u64);

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, peer: u64, _: &()) -> Connection {
        Connection(peer)
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = Entries;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        node(self.0)
            .append_entries(request)
            .await
            .map_err(|error| RPCError::Unreachable(Unreachable::new(&error)))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        node(self.0)
            .vote(request)
            .await
            .map_err(|error| RPCError::Unreachable(Unreachable::new(&error)))
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: Snapshot,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("no follower falls behind")
    }
}

#[derive(Clone, Default)]
struct Disk {
    log: LogStore,
    machine: StateMachine,
}

async fn start(id: u64, disk: Disk) {
    let raft = Raft::new(id, Config::default().into(), Network, disk.log, disk.machine);
    let raft = raft.await.expect("setup");
    NODES.lock().unwrap().insert(id, raft);
}

async fn await_applied(id: u64, index: u64) {
    node(id).wait(TIMEOUT).applied_index_at_least(Some(index), "applied").await.expect("setup");
}

/// Starts three nodes, of which the first leads.
async fn cluster() -> [Disk; 3] {
    let disks = <[Disk; 3]>::default();
    for (id, disk) in (1..).zip(&disks) {
        start(id, disk.clone()).await;
    }
    node(1).initialize(BTreeSet::from([1, 2, 3])).await.expect("setup");
    for id in 1..=3 {
        await_applied(id, 1).await;
    }
    disks
}

/// Stops the leader, and discards the appends whose callbacks its store has not yet called.
async fn cut_power(disk: &Disk, flushes_first: bool) {
    node(1).shutdown().await.expect("setup");
    if flushes_first {
        disk.log.lock().flush();
    }
    disk.log.open(3, false);
}

async fn diverge(is_control: bool) -> Option<String> {
    let disks = cluster().await;
    for disk in &disks {
        disk.log.open(3, true);
    }
    tokio::spawn(Seeded::scope(0, async { node(1).client_write("x=1".into()).await.is_ok() }));
    for id in 2..=3 {
        node(id).wait(TIMEOUT).log_index_at_least(Some(2), "received").await.expect("setup");
    }
    cut_power(&disks[0], is_control).await;
    for follower in &disks[1..] {
        follower.log.lock().flush();
        follower.log.open(3, false);
    }
    start(1, disks[0].clone()).await;
    let has_lease = |metrics: &openraft::RaftMetrics<Types>| metrics.last_quorum_acked.is_some();
    node(1).wait(TIMEOUT).metrics(has_lease, "acknowledged").await.expect("setup");

    let write = node(1).client_write("x=2".into()).await.expect("setup");
    for id in 2..=3 {
        await_applied(id, write.log_id.index).await;
    }
    let values = disks.map(|disk| disk.machine.get("x"));
    (values != [Some(2); 3]).then(|| format!("x=2 was acknowledged, but the nodes have {values:?}"))
}

async fn restart(is_control: bool) -> Option<String> {
    let [disk, ..] = cluster().await;
    node(1).trigger().snapshot().await.expect("setup");
    node(1)
        .wait(TIMEOUT)
        .metrics(|metrics| metrics.snapshot.is_some(), "built")
        .await
        .expect("setup");
    disk.log.open(3, true);
    node(1).client_write("x=1".into()).await.expect("setup");
    cut_power(&disk, is_control).await;
    let restarted = tokio::spawn(Seeded::scope(0, async {
        start(1, disk).await;
        node(1).is_initialized().await.is_ok()
    }));
    (!matches!(restarted.await, Ok(true))).then(|| "the leader cannot restart".into())
}

async fn remove(is_control: bool) -> Option<String> {
    cluster().await;
    node(1).change_membership(BTreeSet::from([2, 3]), false).await.expect("setup");
    if is_control {
        let wait = node(1).wait(TIMEOUT);
        wait.metrics(|metrics| !metrics.state.is_leader(), "stepped down").await.expect("setup");
    }
    let result = node(1).change_membership(BTreeSet::from([3]), false).await;
    Some(format!("the removed leader has stopped: {}", result.err()?.into_fatal()?))
}

/// Sends a follower what a leader sends if it compacts its log before an acknowledgement arrives.
async fn snapshot(is_control: bool) -> Option<String> {
    let [mut disk, ..] = cluster().await;
    node(1).trigger().snapshot().await.expect("setup");
    let wait = node(1).wait(TIMEOUT);
    let vote =
        wait.metrics(|metrics| metrics.snapshot.is_some(), "built").await.expect("setup").vote;
    if !is_control {
        node(1).client_write("x=1".into()).await.expect("setup");
    }
    start(4, Disk::default()).await;
    let entries = disk.log.try_get_log_entries(..).await.expect("setup");
    let append = AppendEntriesRequest { vote, prev_log_id: None, entries, leader_commit: None };
    node(4).append_entries(append).await.expect("setup");
    let snapshot = node(1).get_snapshot().await.expect("setup").expect("setup");
    let result = node(4).install_full_snapshot(vote, snapshot).await;
    Some(format!("the follower has stopped: {}", result.err()?))
}

fn main() -> ExitCode {
    let is_control = std::env::args().any(|argument| argument == "control");
    let scenario = async {
        match std::env::args().nth(1).as_deref() {
            Some("diverge") => diverge(is_control).await,
            Some("restart") => restart(is_control).await,
            Some("remove") => remove(is_control).await,
            Some("snapshot") => snapshot(is_control).await,
            _ => panic!("setup: name a scenario: diverge, restart, remove or snapshot"),
        }
    };
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().build().expect("setup");
    let Some(bug) = runtime.block_on(Seeded::scope(0, scenario)) else { return ExitCode::SUCCESS };
    println!("BUG: {bug}");
    ExitCode::FAILURE
}
