//! Both ends of openraft's remote calls.

use crate::state_machine::{StateMachine, snapshot_of};
use crate::types::{Snapshot, TransferResponse, Types, ballot};
use harness::fail;
use harness::tokio::{Message, Port};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, v2::RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse};
use openraft::raft::{TransferLeaderRequest, VoteRequest, VoteResponse};
use openraft::type_config::alias::{LogIdOf, VoteOf};
use openraft::{Raft, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

type Reply<T> = Result<T, RPCError<Types>>;

pub struct Network(pub Port);

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, peer: u64, _: &()) -> Connection {
        Connection { port: self.0.clone(), peer }
    }
}

pub struct Connection {
    port: Port,
    peer: u64,
}

impl Connection {
    async fn call<T: DeserializeOwned>(
        &self,
        kind: &str,
        request: Value,
        summary: String,
        option: RPCOption,
    ) -> Result<T, Unreachable<Types>> {
        let label = format!("{kind}({summary})");
        let body = json!({"request": request, "summary": summary});
        let reply = self.port.call(self.peer, kind, body, &label);
        // The library leaves the deadline to the transport.
        match tokio::time::timeout(option.soft_ttl(), reply).await {
            Ok(reply) => Ok(decode(reply)),
            Err(error) => Err(Unreachable::new(&error)),
        }
    }
}

impl RaftNetworkV2<Types> for Connection {
    #[cfg(not(feature = "old"))]
    type SnapshotData = crate::types::Entries;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Reply<AppendEntriesResponse<Types>> {
        let term = ballot(&request.vote.leader_id);
        let previous = index(request.prev_log_id);
        let commit = index(request.leader_commit);
        let count = request.entries.len();
        let kind = if count == 0 { "heartbeat" } else { "append" };
        let summary = format!("term {term}, after {previous}, entries {count}, commit {commit}");
        Ok(self.call(kind, json!(request), summary, option).await?)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Reply<VoteResponse<Types>> {
        Ok(self.call("vote", json!(request), vote_summary(&request), option).await?)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Reply<VoteResponse<Types>> {
        Ok(self.call("pre_vote", json!(request), vote_summary(&request), option).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: Snapshot,
        _cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let last = index(snapshot.meta.last_log_id);
        let summary = format!("term {}, last {last}", ballot(&vote.leader_id));
        Ok(self.call("snapshot", json!([vote, snapshot.snapshot]), summary, option).await?)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Reply<TransferResponse> {
        let summary = format!("to n{}", request.to_node_id());
        Ok(self.call("transfer", json!(request), summary, option).await?)
    }
}

/// Passes a call to the library, and sends its reply unless the library has stopped.
pub async fn serve(raft: &Raft<Types, StateMachine>, port: &Port, call: Message) {
    let Some(reply) = dispatch(raft, &call.kind, call.body["request"].clone()).await else {
        return;
    };
    let is_rejected = reply["vote_granted"] == false
        || reply == "Conflict"
        || reply.get("HigherVote").is_some()
        || reply.get("Err").is_some();
    let outcome = if is_rejected { "rejected" } else { "ok" };
    let label = format!("{}_{outcome}({})", call.kind, harness::text(&call.body, "summary"));
    port.reply(&call, reply, &label);
}

async fn dispatch(raft: &Raft<Types, StateMachine>, kind: &str, request: Value) -> Option<Value> {
    let reply = match kind {
        "append" | "heartbeat" => json!(raft.append_entries(decode(request)).await.ok()?),
        "vote" => json!(raft.vote(decode(request)).await.ok()?),
        "pre_vote" => json!(raft.pre_vote(decode(request)).await.ok()?),
        "transfer" => json!(raft.handle_transfer_leader(decode(request)).await.ok()?),
        "snapshot" => {
            let (vote, entries) = decode(request);
            json!(raft.install_full_snapshot(vote, snapshot_of(entries)).await.ok()?)
        }
        _ => fail(format!("unknown call {kind}")),
    };
    Some(reply)
}

fn vote_summary(request: &VoteRequest<Types>) -> String {
    format!("term {}, last {}", ballot(&request.vote.leader_id), index(request.last_log_id))
}

fn index(id: Option<LogIdOf<Types>>) -> u64 {
    id.map_or(0, |id| id.index)
}

pub fn decode<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap_or_else(|error| fail(error))
}
