//! A splitbrain driver for the crate `raft` (raft-rs).
//!
//! `RawNode` has private fields and no `Debug`, so there is no state key.

#[cfg(feature = "old")]
extern crate raft_old as raft;

mod logger;

use harness::{Context, Event, array, fail, parse, text};
use protobuf::Message as _;
use raft::prelude::ConfChangeType::{AddLearnerNode, AddNode, RemoveNode};
use raft::prelude::{ConfChangeSingle, ConfChangeV2, EntryType, MessageType};
use raft::prelude::{ConfState, Config, Entry, HardState, Message, RawNode, Snapshot};
use raft::{RaftState, SnapshotStatus, StateRole, Storage, StorageError};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

#[derive(Clone, Debug, Default)]
struct Disk {
    hard_state: HardState,
    /// The term and data of each entry from index 1. Compacted entries stay here for the view.
    log: Vec<(u64, String)>,
    /// The library cannot read the entries up to this index.
    compacted: u64,
    applied: u64,
    /// The membership at the applied index.
    members: ConfState,
}

/// The library's storage. It holds all writes, including those that are not yet flushed.
struct Store {
    dirty: Disk,
}

impl Storage for Store {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.dirty.hard_state.clone(), self.dirty.members.clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        #[cfg(not(feature = "old"))] _: raft::GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.dirty.compacted {
            return Err(StorageError::Compacted.into());
        }
        let entry = |index| {
            let (term, content) = self.dirty.log[index as usize - 1].clone();
            let (entry_type, data) = match parse_change(&content) {
                Some(change) => (EntryType::EntryConfChangeV2, must(change.write_to_bytes())),
                None => (EntryType::EntryNormal, content.into()),
            };
            Entry { index, term, entry_type, data: data.into(), ..Entry::default() }
        };
        let mut entries = (low..high).map(entry).collect();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        match index {
            _ if index < self.dirty.compacted => Err(StorageError::Compacted.into()),
            _ if index > self.last_index()? => Err(StorageError::Unavailable.into()),
            0 => Ok(0),
            _ => Ok(self.dirty.log[index as usize - 1].0),
        }
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.dirty.compacted + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.dirty.log.len() as u64)
    }

    /// The state machine is the list of applied entries, so a snapshot contains them all.
    fn snapshot(&self, least: u64, #[cfg(not(feature = "old"))] _: u64) -> raft::Result<Snapshot> {
        let index = self.dirty.applied;
        if index < least {
            return Err(StorageError::SnapshotTemporarilyUnavailable.into());
        }
        let data = json!(self.dirty.log[..index as usize]).to_string().into();
        let mut snapshot = Snapshot { data, ..Snapshot::default() };
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (index, self.term(index)?);
        metadata.set_conf_state(self.dirty.members.clone());
        Ok(snapshot)
    }
}

/// An entry as text: `w1`, `put ID KEY VALUE`, or a change such as `conf AddNode 2`.
fn content(entry: &Entry) -> String {
    if entry.entry_type == EntryType::EntryNormal {
        return String::from_utf8_lossy(&entry.data).into();
    }
    let changes = must(ConfChangeV2::parse_from_bytes(&entry.data)).changes;
    changes
        .iter()
        .fold("conf".into(), |text, c| format!("{text} {:?} {}", c.change_type, c.node_id))
}

fn parse_change(content: &str) -> Option<ConfChangeV2> {
    let words: Vec<_> = content.strip_prefix("conf")?.split_whitespace().collect();
    let changes = words.chunks(2).map(|pair| {
        let change_type = match pair[0] {
            "AddNode" => AddNode,
            "AddLearnerNode" => AddLearnerNode,
            _ => RemoveNode,
        };
        ConfChangeSingle { change_type, node_id: must(pair[1].parse()), ..Default::default() }
    });
    Some(ConfChangeV2 { changes: changes.collect(), ..Default::default() })
}

/// An operation that has no answer yet.
struct Call {
    operation: Value,
    attempts: u64,
    read_index: Option<u64>,
}

impl Call {
    fn may_retry(&self) -> bool {
        self.attempts < 3 && self.read_index.is_none()
    }

    fn submit(&mut self, cx: &Context, raw: &mut RawNode<Store>) -> raft::Result<()> {
        self.attempts += 1;
        let (id, key) = (text(&self.operation, "id"), text(&self.operation, "key"));
        if let Some(value) = self.operation.get("value") {
            return raw.propose(vec![], format!("put {id} {key} {value}").into());
        }
        let attempt = if cx.parameters["reuses_context"] == true { 1 } else { self.attempts };
        raw.read_index(format!("{id}/{attempt}").into());
        Ok(())
    }

    /// The result, once the node has applied the write or the read index.
    fn result(&self, disk: &Disk) -> Option<Value> {
        let (mut ids, mut latest) = (BTreeSet::new(), Value::Null);
        for (_, content) in &disk.log[..disk.applied as usize] {
            if let ["put", id, key, value] = content.split(' ').collect::<Vec<_>>()[..]
                && ids.insert(id)
                && key == self.operation["key"]
            {
                latest = parse(value);
            }
        }
        match self.read_index {
            Some(index) => (index <= disk.applied).then_some(latest),
            None => ids.contains(text(&self.operation, "id")).then_some(true.into()),
        }
    }
}

struct Node {
    raw: RawNode<Store>,
    disk: Rc<RefCell<Disk>>,
    /// The number of each `Ready` that is not yet flushed, and the messages that wait for it.
    unflushed: Vec<(u64, Vec<Message>)>,
    unapplied: Vec<Entry>,
    calls: BTreeMap<String, Call>,
}

impl harness::Node for Node {
    type Disk = Disk;

    fn start(cx: &mut Context, disk: Rc<RefCell<Disk>>) -> Node {
        // The library panics if a priority rejects a pre-vote in term 0, so its maintainers advise
        // against that term: https://github.com/tikv/raft-rs/issues/511.
        if cx.parameters["priorities"] == true && disk.borrow().hard_state.term == 0 {
            disk.borrow_mut().hard_state.term = 1;
        }
        let mut store = Store { dirty: disk.borrow().clone() };
        if store.dirty.applied == 0 {
            store.dirty.members = ConfState::from((1..=cx.nodes.len() as u64, []));
        }
        let limit = |name: &str| match cx.parameters[name].as_u64() {
            None | Some(0) => raft::NO_LIMIT,
            Some(bytes) => bytes,
        };
        let uncommitted_bytes = limit("uncommitted_bytes");
        let config = Config {
            heartbeat_tick: 1,
            election_tick: cx.parameters["election_ticks"].as_u64().unwrap_or(10) as usize,
            max_inflight_msgs: cx.parameters["inflight"].as_u64().unwrap_or(256) as usize,
            applied: store.dirty.applied,
            pre_vote: cx.parameters["pre_vote"] == true,
            max_size_per_msg: if cx.parameters["batches"] == true { uncommitted_bytes } else { 0 },
            max_uncommitted_size: uncommitted_bytes,
            max_committed_size_per_ready: limit("apply_bytes"),
            check_quorum: cx.parameters["check_quorum"] == true,
            skip_bcast_commit: cx.parameters["skip_bcast_commit"] == true,
            batch_append: cx.parameters["batch_append"] == true,
            priority: if cx.parameters["priorities"] == true { cx.id as _ } else { 0 },
            ..Config::new(cx.id)
        };
        let raw = must(RawNode::new(&config, store, &logger::new()));
        let mut node =
            Node { raw, disk, unflushed: vec![], unapplied: vec![], calls: BTreeMap::new() };
        node.handle_ready(cx);
        node
    }

    fn event(&mut self, cx: &mut Context, event: &Event) {
        let (raw, name) = (&mut self.raw, event.name.as_str());
        match name {
            "campaign" => {
                // The leader's lease ends, also at a learner. `tick` would campaign at a random time.
                raw.raft.election_elapsed = raw.raft.election_timeout();
                if raw.raft.promotable() {
                    must(raw.campaign());
                }
            }
            "heartbeat" => drop(raw.tick()),
            "propose" => may_drop(raw.propose(vec![], format!("w{}", cx.id).into())),
            "transfer" => raw.transfer_leader(cx.id % cx.nodes.len() as u64 + 1),
            "compact" => raw.mut_store().dirty.compacted = raw.store().dirty.applied,
            // The library may refuse the request.
            #[cfg(feature = "old")]
            "request_snapshot" => drop(raw.request_snapshot(raw.raft.raft_log.committed)),
            #[cfg(not(feature = "old"))]
            "request_snapshot" => drop(raw.request_snapshot()),
            "report_failure" => {
                for peer in cx.peers() {
                    raw.report_unreachable(peer);
                    raw.report_snapshot(peer, SnapshotStatus::Failure);
                }
            }
            "flush" => self.flush(cx),
            "apply" => self.apply_committed(),
            "put" | "get" => {
                let (operation, id) = (event.operation.clone(), text(&event.operation, "id"));
                let mut call = Call { operation, attempts: 0, read_index: None };
                match call.submit(cx, raw) {
                    Ok(()) => drop(self.calls.insert(id.into(), call)),
                    Err(_) => cx.refuse(id),
                }
            }
            "retry" => {
                for call in self.calls.values_mut().filter(|call| call.may_retry()) {
                    // A failed retry is no refusal, because an earlier attempt may succeed.
                    drop(call.submit(cx, raw));
                }
            }
            "change" | "joint_change" => {
                let (id, members) = (event.target, &raw.store().dirty.members);
                let change = if name == "joint_change" {
                    format!("conf AddLearnerNode {id} AddNode {}", id % cx.nodes.len() as u64 + 1)
                } else if members.learners.contains(&id) || members.voters == [id] {
                    // The last voter stays.
                    format!("conf AddNode {id}")
                } else if members.voters.contains(&id) {
                    format!("conf RemoveNode {id}")
                } else {
                    format!("conf AddLearnerNode {id}")
                };
                may_drop(raw.propose_conf_change(vec![], parse_change(&change).unwrap()));
            }
            _ => fail(format!("unknown event {name}")),
        }
        self.handle_ready(cx);
    }

    fn receive(&mut self, cx: &mut Context, _from: u64, message: &Value) {
        let bytes: Vec<u8> = must(serde_json::from_value(message.clone()));
        let message = must(Message::parse_from_bytes(&bytes));
        // A snapshot replaces the membership at once, so no older change may be applied after it.
        if message.msg_type == MessageType::MsgSnapshot {
            self.apply_committed();
        }
        may_drop(self.raw.step(message));
        self.handle_ready(cx);
    }

    fn enabled(&self, cx: &Context) -> Vec<&str> {
        let (raft, dirty) = (&self.raw.raft, &self.raw.store().dirty);
        let leads = raft.state == StateRole::Leader;
        let accepts = leads && raft.lead_transferee.is_none();
        let has_clients = cx.parameters["has_clients"] == true;
        let may_change = has_clients && accepts && !raft.has_pending_conf();
        let has_lease = raft.check_quorum && raft.election_elapsed < raft.election_timeout();
        let events = [
            ("campaign", !leads && (raft.promotable() || has_lease)),
            ("heartbeat", leads),
            ("propose", accepts),
            ("transfer", leads),
            ("compact", dirty.compacted < dirty.applied),
            ("request_snapshot", !leads && raft.leader_id != 0 && dirty.applied > 0),
            ("report_failure", leads),
            ("flush", !self.unflushed.is_empty()),
            ("apply", !self.unapplied.is_empty()),
            ("put", has_clients),
            ("get", has_clients),
            ("retry", self.calls.values().any(Call::may_retry)),
            ("change", may_change),
            ("joint_change", may_change),
        ];
        events.into_iter().filter_map(|(name, enabled)| enabled.then_some(name)).collect()
    }

    fn view(&self, cx: &Context) -> Value {
        let (raft, log) = (&self.raw.raft, &self.raw.store().dirty.log);
        let committed: Vec<_> = (1..=raft.raft_log.committed).zip(log).collect();
        // A crash may lose a term that is not yet flushed. A sole voter can lead in such a term.
        let term = self.disk.borrow().hard_state.term;
        let mut view = json!({
            "id": cx.name(cx.id),
            "leads": raft.state == StateRole::Leader && raft.term == term,
            "term": term,
            "follows": (raft.leader_id != 0).then(|| cx.name(raft.leader_id)),
            "log": log,
            "committed": committed,
            "version": raft.raft_log.committed,
        });
        if cx.parameters["has_clients"] == true {
            let members = &self.raw.store().dirty.members;
            for (field, ids) in [
                ("voters", &members.voters),
                ("outgoing", &members.voters_outgoing),
                ("learners", &members.learners),
            ] {
                view[field] = ids.iter().map(|&id| cx.name(id).clone()).collect();
            }
        }
        view
    }

    fn holds(property: &str, views: &[&Value]) -> Option<bool> {
        if property != "committed_entries_are_durable" {
            return None;
        }
        let running = || views.iter().filter(|view| !view.is_null());
        let mut committed = running().flat_map(|view| array(view, "committed").iter().enumerate());
        Some(committed.all(|(i, pair)| {
            2 * running().filter(|view| view["log"][i] != pair[1]).count() < views.len()
        }))
    }

    /// Whether, at the end of a replay, this node accepts writes and the core has committed its whole log.
    fn recovered(&self, cx: &Context, core: &[&Value]) -> bool {
        let raft = &self.raw.raft;
        let mut voters =
            core.iter().filter(|view| raft.prs().conf().voters().contains(cx.id_of(&view["id"])));
        self.enabled(cx).contains(&"propose")
            && voters.all(|view| {
                view["term"] == raft.term && view["version"] == raft.raft_log.last_index()
            })
    }
}

impl Node {
    fn handle_ready(&mut self, cx: &mut Context) {
        while self.raw.has_ready() {
            let mut ready = self.raw.ready();
            send(cx, ready.take_messages());
            let dirty = &mut self.raw.mut_store().dirty;
            let has_snapshot = !ready.snapshot().is_empty();
            if has_snapshot {
                dirty.log = must(serde_json::from_slice(&ready.snapshot().data));
                dirty.compacted = ready.snapshot().get_metadata().index;
                dirty.applied = dirty.compacted;
                dirty.members = ready.snapshot().get_metadata().get_conf_state().clone();
            }
            for entry in ready.entries() {
                dirty.log.truncate(entry.index as usize - 1);
                dirty.log.push((entry.term, content(entry)));
            }
            if let Some(hard_state) = ready.hs() {
                dirty.hard_state = hard_state.clone();
            }
            for read in ready.read_states() {
                let context = String::from_utf8_lossy(&read.request_ctx);
                if let Some(call) =
                    context.split_once('/').and_then(|(id, _)| self.calls.get_mut(id))
                {
                    call.read_index.get_or_insert(read.index);
                }
            }
            self.unapplied.extend(ready.take_committed_entries());
            self.unflushed.push((ready.number(), ready.take_persisted_messages()));
            self.raw.advance_append_async(ready);
            if cx.parameters["late_apply"] != true {
                self.apply_entries();
            }
            if has_snapshot || cx.parameters["async_writes"] != true {
                self.flush(cx);
            }
            self.raw.advance_apply_to(self.raw.store().dirty.applied);
        }
        let dirty = &self.raw.store().dirty;
        self.calls
            .retain(|id, call| call.result(dirty).map(|result| cx.answer(id, result)).is_none());
    }

    fn apply_committed(&mut self) {
        self.apply_entries();
        self.raw.advance_apply_to(self.raw.store().dirty.applied);
    }

    fn apply_entries(&mut self) {
        for entry in std::mem::take(&mut self.unapplied) {
            self.apply(&entry);
        }
    }

    fn apply(&mut self, entry: &Entry) {
        let raw = &mut self.raw;
        if let Some(change) = parse_change(&content(entry)) {
            raw.mut_store().dirty.members = raw.apply_conf_change(&change).expect("invalid change");
            // The library leaves this to the application.
            if raw.raft.state == StateRole::Leader && !raw.raft.promotable() {
                raw.raft.become_follower(raw.raft.term, raft::INVALID_ID);
            }
        }
        // This comes last because `apply_conf_change` may take a snapshot, which must not combine
        // the new index with the old membership.
        raw.mut_store().dirty.applied = entry.index;
    }

    fn flush(&mut self, cx: &mut Context) {
        *self.disk.borrow_mut() = self.raw.store().dirty.clone();
        for (number, messages) in self.unflushed.drain(..) {
            self.raw.on_persist_ready(number);
            send(cx, messages);
        }
    }
}

fn must<T>(result: Result<T, impl std::fmt::Display>) -> T {
    result.unwrap_or_else(|error| fail(error))
}

/// Ignores the errors by which the library drops a proposal, or a message from a removed node.
fn may_drop(result: raft::Result<()>) {
    match result {
        Err(raft::Error::ProposalDropped | raft::Error::StepPeerNotFound) => {}
        result => must(result),
    }
}

fn send(cx: &mut Context, messages: Vec<Message>) {
    for message in messages {
        let mut label = format!("{:?}(term {}", message.msg_type, message.term);
        let fields = [
            ("index", message.index),
            ("entries", message.entries.len() as u64),
            ("commit", message.commit),
            ("snapshot", message.get_snapshot().get_metadata().index),
            ("request_snapshot", message.request_snapshot),
        ];
        for (name, value) in fields.into_iter().filter(|&(_, value)| value != 0) {
            label += &format!(", {name} {value}");
        }
        if message.context.contains(&b'/') {
            label += &format!(", read {}", String::from_utf8_lossy(&message.context));
        }
        label += if message.reject { ", reject)" } else { ")" };
        cx.send(message.to, must(message.write_to_bytes()).into(), &label);
    }
}

fn main() {
    harness::main::<Node>();
}
