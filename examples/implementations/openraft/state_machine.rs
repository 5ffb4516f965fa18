//! A durable key-value store. A write is the text `key=value`.

use crate::types::{Entries, Snapshot, Types};
use futures_util::{Stream, TryStreamExt};
use openraft::EntryPayload;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, StoredMembershipOf};
use std::io::Result;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Default)]
pub struct State {
    pub applied: Entries,
    pub snapshot: Entries,
}

#[derive(Clone, Default)]
pub struct StateMachine(Arc<Mutex<State>>);

impl StateMachine {
    pub fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    pub fn get(&self, key: &str) -> Option<u64> {
        let prefix = format!("{key}=");
        self.lock().applied.iter().rev().find_map(|entry| match &entry.payload {
            EntryPayload::Normal(write) => write.strip_prefix(&prefix)?.parse().ok(),
            _ => None,
        })
    }
}

pub fn snapshot_of(entries: Entries) -> Snapshot {
    let mut meta = SnapshotMetaOf::<Types>::default();
    for entry in &entries {
        meta.last_log_id = Some(entry.log_id);
        if let EntryPayload::Membership(membership) = entry.payload.clone() {
            meta.last_membership = StoredMembershipOf::<Types>::new(meta.last_log_id, membership);
        }
    }
    Snapshot { meta, snapshot: entries }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    #[cfg(not(feature = "old"))]
    type SnapshotData = Entries;

    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        let mut state = self.lock();
        state.snapshot = state.applied.clone();
        Ok(snapshot_of(state.snapshot.clone()))
    }
}

impl RaftStateMachine<Types> for StateMachine {
    #[cfg(not(feature = "old"))]
    type SnapshotData = Entries;
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let meta = snapshot_of(self.lock().applied.clone()).meta;
        Ok((meta.last_log_id, meta.last_membership))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<()>
    where
        S: Stream<Item = Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.lock().applied.push(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    #[cfg(feature = "old")]
    async fn begin_receiving_snapshot(&mut self) -> Result<Entries> {
        Ok(vec![])
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMetaOf<Types>,
        entries: Entries,
    ) -> Result<()> {
        let mut state = self.lock();
        state.applied = entries.clone();
        state.snapshot = entries;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        let entries = self.lock().snapshot.clone();
        if entries.is_empty() {
            return Ok(None);
        }
        Ok(Some(snapshot_of(entries)))
    }
}
