//! A leader that has just removed itself fails a debug assertion at the next membership change.
//!
//! This runs in real time, with default settings and direct calls between the nodes. It shares only
//! the in-memory stores with the driver. With the argument `control`, the leader steps down first.

#![allow(dead_code)] // Parts of the shared modules serve only the driver.

mod log_store;
mod state_machine;
mod types;

use log_store::LogStore;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{v2::RaftNetworkV2, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::VoteOf;
use openraft::{Config, Raft, RaftNetworkFactory};
use state_machine::StateMachine;
use std::collections::BTreeSet;
use std::future::Future;
use std::process::ExitCode;
use std::sync::Mutex;
use std::time::Duration;
use types::{Entries, Seeded, Snapshot, Types};

static NODES: Mutex<Vec<Raft<Types, StateMachine>>> = Mutex::new(vec![]);

fn node(id: u64) -> Raft<Types, StateMachine> {
    NODES.lock().unwrap()[id as usize - 1].clone()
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
        unreachable!("the log is never purged")
    }
}

async fn run(is_control: bool) -> ExitCode {
    for id in 1..=3 {
        let config = Config::default().into();
        let raft = Raft::new(id, config, Network, LogStore::default(), StateMachine::default());
        let raft = raft.await.expect("setup");
        NODES.lock().unwrap().push(raft);
    }
    let leader = node(1);
    leader.initialize(BTreeSet::from([1, 2, 3])).await.expect("setup");
    let wait = leader.wait(Some(Duration::from_secs(30)));
    wait.applied_index_at_least(Some(1), "elected").await.expect("setup");
    leader.change_membership(BTreeSet::from([2, 3]), false).await.expect("setup");
    if is_control {
        wait.metrics(|metrics| !metrics.state.is_leader(), "stepped down").await.expect("setup");
    }

    let result = leader.change_membership(BTreeSet::from([3]), false).await;
    if let Some(fatal) = result.err().and_then(|error| error.into_fatal()) {
        println!("BUG: the removed leader has stopped: {fatal}");
        return ExitCode::FAILURE;
    }
    println!("the removed leader is still running");
    ExitCode::SUCCESS
}

fn main() -> ExitCode {
    let is_control = std::env::args().any(|argument| argument == "control");
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().build().expect("setup");
    runtime.block_on(Seeded::scope(0, run(is_control)))
}
