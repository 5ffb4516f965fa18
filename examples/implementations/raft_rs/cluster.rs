//! Three nodes with the default `Config` and the crate's `MemStorage`. Each link delivers in order.
//!
//! The programs that confirm findings use this. It shares no code with splitbrain or the driver.

use raft::prelude::{Config, Message, RawNode, SnapshotStatus};
use raft::storage::MemStorage;

pub struct Cluster {
    nodes: Vec<RawNode<MemStorage>>,
    in_flight: Vec<Message>,
    /// The data of entry 3 at each node that has applied it.
    pub third_entries: Vec<String>,
    /// The context and index of each confirmed read.
    pub reads: Vec<(String, u64)>,
}

/// Ends the program because the library has the bug.
pub fn report_bug(symptom: &str) -> ! {
    eprintln!("BUG: {symptom}");
    std::process::exit(1)
}

impl Cluster {
    /// A cluster that has elected node 1.
    pub fn start() -> Cluster {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let start = |id| {
            let store = MemStorage::new_with_conf_state(([1, 2, 3], []));
            RawNode::new(&Config::new(id), store, &logger).unwrap()
        };
        let mut cluster = Cluster {
            nodes: (1..=3).map(start).collect(),
            in_flight: vec![],
            third_entries: vec![],
            reads: vec![],
        };
        cluster.call(1, |node| node.campaign().unwrap());
        cluster.deliver(|_| true);
        cluster
    }

    /// Calls a node, and handles its `Ready` with synchronous writes.
    pub fn call(&mut self, id: u64, action: impl FnOnce(&mut RawNode<MemStorage>)) {
        let node = &mut self.nodes[id as usize - 1];
        action(node);
        while node.has_ready() {
            let (mut ready, store) = (node.ready(), node.store().clone());
            if !ready.snapshot().is_empty() {
                store.wl().apply_snapshot(ready.snapshot().clone()).unwrap();
            }
            store.wl().append(ready.entries()).unwrap();
            if let Some(hard_state) = ready.hs() {
                store.wl().set_hardstate(hard_state.clone());
            }
            self.in_flight.extend(ready.take_messages());
            self.in_flight.extend(ready.take_persisted_messages());
            for read in ready.read_states() {
                let context = String::from_utf8_lossy(&read.request_ctx);
                println!("node {id} may serve read {context} at index {}", read.index);
                self.reads.push((context.into(), read.index));
            }
            let committed = ready.take_committed_entries();
            let mut light = node.advance(ready);
            if let Some(commit) = light.commit_index() {
                store.wl().mut_hard_state().commit = commit;
            }
            self.in_flight.extend(light.take_messages());
            for entry in committed.iter().chain(light.committed_entries()) {
                if entry.index == 3 {
                    let data = String::from_utf8_lossy(&entry.data);
                    println!("node {id} applies entry 3: {data:?} of term {}", entry.term);
                    self.third_entries.push(data.into());
                }
            }
            node.advance_apply();
        }
    }

    /// Delivers the selected messages, oldest first, until none is left.
    pub fn deliver(&mut self, selected: impl Fn(&Message) -> bool) {
        while let Some(position) = self.in_flight.iter().position(&selected) {
            let message = self.in_flight.remove(position);
            let (from, to, is_snapshot) = (message.from, message.to, message.has_snapshot());
            assert!(self.in_flight[..position].iter().all(|m| (m.from, m.to) != (from, to)));
            self.call(to, |node| {
                // `MemStorage` would give its snapshot the requested index without having that state.
                if message.request_snapshot > node.raft.raft_log.applied {
                    node.store().wl().trigger_snap_unavailable();
                }
                node.step(message).unwrap()
            });
            if is_snapshot {
                self.call(from, |node| node.report_snapshot(to, SnapshotStatus::Finish));
            }
        }
    }
}
