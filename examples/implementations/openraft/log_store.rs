//! The log and the vote. With late flushes, a crash loses the appends since the last flush.

use crate::types::{Entries, Types};
use openraft::Membership;
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LeaderIdOf, LogIdOf, VoteOf};
use std::io::Result;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Default)]
pub struct Log {
    pub entries: Entries,
    pub purged: Option<LogIdOf<Types>>,
    /// The callbacks of the appends that are not yet durable.
    pub callbacks: Vec<IOFlushed<Types>>,
    unflushed_count: usize,
    flushes_late: bool,
    vote: Option<VoteOf<Types>>,
}

impl Log {
    /// The library requires writes in order, so every synchronous write calls this first.
    pub fn flush(&mut self) {
        self.unflushed_count = 0;
        for callback in self.callbacks.drain(..) {
            callback.io_completed(Ok(()));
        }
    }
}

#[derive(Clone, Default)]
pub struct LogStore(Arc<Mutex<Log>>);

impl LogStore {
    pub fn lock(&self) -> MutexGuard<'_, Log> {
        self.0.lock().unwrap()
    }

    /// Prepares a start. The first writes the membership, because `initialize` would also campaign.
    pub fn open(&self, node_count: u64, flushes_late: bool) {
        let mut log = self.lock();
        let durable_count = log.entries.len() - log.unflushed_count;
        log.entries.truncate(durable_count);
        log.unflushed_count = 0;
        log.callbacks.clear();
        log.flushes_late = flushes_late;
        if log.entries.is_empty() && log.vote.is_none() {
            let voters = (1..=node_count).collect();
            let membership = Membership::new_with_defaults(vec![voters], []);
            let id = LogIdOf::<Types>::new(LeaderIdOf::<Types> { term: 0, node_id: 0 }, 0);
            log.entries.push(EntryOf::<Types>::new_membership(id, membership));
        }
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Entries> {
        let log = self.lock();
        Ok(log.entries.iter().filter(|entry| range.contains(&entry.index())).cloned().collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.lock().vote)
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let log = self.lock();
        let last_log_id = log.entries.last().map(|entry| entry.log_id).or(log.purged);
        Ok(LogState { last_purged_log_id: log.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        let mut log = self.lock();
        log.flush();
        log.vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>>,
    {
        let mut log = self.lock();
        for entry in entries {
            log.entries.push(entry);
            log.unflushed_count += 1;
        }
        log.callbacks.push(callback);
        if !log.flushes_late {
            log.flush();
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        let mut log = self.lock();
        log.flush();
        log.entries.retain(|entry| last.is_some_and(|id| entry.index() <= id.index));
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> Result<()> {
        let mut log = self.lock();
        log.flush();
        log.entries.retain(|entry| entry.index() > last.index);
        log.purged = Some(last);
        Ok(())
    }
}
