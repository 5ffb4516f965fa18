//! openraft's type configuration.

use openraft::impls::TokioRuntime;
use openraft::type_config::alias::{EntryOf, LeaderIdOf, SnapshotOf};
use openraft_rt::deterministic_rng::DeterministicRng;

/// The library's own wrapper, which seeds its random numbers.
pub type Seeded = DeterministicRng<TokioRuntime>;
/// The state machine and its snapshots are lists of all applied entries, from index 0.
pub type Entries = Vec<EntryOf<Types>>;

#[cfg(not(feature = "old"))]
openraft::declare_raft_types!(pub Types: R = (), Node = (), AsyncRuntime = Seeded);
#[cfg(not(feature = "old"))]
pub type Snapshot = SnapshotOf<Types, Entries>;
#[cfg(not(feature = "old"))]
pub type TransferResponse = openraft::raft::TransferLeaderResponse<Types>;

#[cfg(feature = "old")]
openraft::declare_raft_types!(
    pub Types: R = (), Node = (), AsyncRuntime = Seeded, SnapshotData = Entries
);
#[cfg(feature = "old")]
pub type Snapshot = SnapshotOf<Types>;
#[cfg(feature = "old")]
pub type TransferResponse = ();

/// openraft allows several leaders in a term, ordered by id. 203 is term 2 of node 3.
pub fn ballot(leader: &LeaderIdOf<Types>) -> u64 {
    leader.term * 100 + leader.node_id
}
