//! The canonical form of a state of `Membership`, whose servers are interchangeable.

use crate::cluster::{contains, Id, Ids, StateOf};
use crate::membership::{Entry, Log, Membership, Server, MAX_SERVERS};

type State<const N: usize> = StateOf<Membership<N>, N>;

/// The new id of each server.
#[derive(Clone, Copy)]
struct Renaming<const N: usize>([Id; N]);

impl<const N: usize> Renaming<N> {
    /// The renaming that puts the servers in this order.
    fn from_order(order: &[usize; N]) -> Self {
        let mut ids = [0; N];
        for (new, &old) in order.iter().enumerate() {
            ids[old] = new as Id;
        }
        Renaming(ids)
    }

    fn ids(self, set: Ids) -> Ids {
        let mut renamed = 0;
        for old in (0..N).filter(|&old| contains(set, old as Id)) {
            renamed |= 1 << self.0[old];
        }
        renamed
    }

    fn entry(self, entry: Entry) -> Entry {
        Entry::new(entry.term(), self.ids(entry.members()))
    }

    fn log(self, mut log: Log) -> Log {
        for entry in &mut log.slots[..log.len as usize] {
            *entry = self.entry(*entry);
        }
        log
    }

    fn by_server(self, values: [u8; MAX_SERVERS]) -> [u8; MAX_SERVERS] {
        let mut renamed = [0; MAX_SERVERS];
        for old in 0..N {
            renamed[self.0[old] as usize] = values[old];
        }
        renamed
    }

    fn state(self, state: &State<N>) -> State<N> {
        let mut renamed = state.clone();
        for (old, s) in state.nodes.iter().enumerate() {
            renamed.nodes[self.0[old] as usize] = Server {
                voted: self.ids(s.voted),
                log: self.log(s.log),
                votes: self.ids(s.votes),
                next: self.by_server(s.next),
                matched: self.by_server(s.matched),
                ..*s
            };
        }
        for message in &mut renamed.network.0 {
            message.to = self.0[message.to as usize];
            message.from = self.0[message.from as usize];
            message.entries = self.log(message.entries);
        }
        renamed.network.0.sort_unstable();
        for commit in &mut renamed.history {
            commit.entry = self.entry(commit.entry);
        }
        renamed.history.sort_unstable();
        renamed
    }
}

/// For each server, some facts that no renaming changes.
fn signatures<const N: usize>(state: &State<N>) -> [[u8; 8]; N] {
    let mut received = [0; N];
    let mut sent = [0; N];
    for message in &state.network.0 {
        received[message.to as usize] += 1;
        sent[message.from as usize] += 1;
    }
    std::array::from_fn(|id| {
        let s = &state.nodes[id];
        let has_voted = (s.voted != 0) as u8;
        let log = s.log;
        [
            s.term,
            s.role as u8,
            log.len,
            log.last_term(),
            s.commit,
            has_voted,
            received[id],
            sent[id],
        ]
    })
}

/// The least renaming among the orders that keep `order[..start]` and stay sorted by signature.
fn least<const N: usize>(
    state: &State<N>,
    signatures: &[[u8; 8]; N],
    mut order: [usize; N],
    start: usize,
) -> State<N> {
    if start == N {
        return Renaming::from_order(&order).state(state);
    }
    let mut best = least(state, signatures, order, start + 1);
    for other in start + 1..N {
        if signatures[order[other]] == signatures[order[start]] {
            order.swap(start, other);
            best = best.min(least(state, signatures, order, start + 1));
            order.swap(start, other);
        }
    }
    best
}

/// Sort the servers, and try every order only among those that have the same signature.
pub fn representative<const N: usize>(state: &State<N>) -> State<N> {
    let signatures = signatures(state);
    let mut order: [usize; N] = std::array::from_fn(|id| id);
    order.sort_unstable_by_key(|&id| signatures[id]);
    least(state, &signatures, order, 0)
}
