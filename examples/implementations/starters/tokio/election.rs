//! A toy election with a planted bug. It stands for your library, and knows no checker.

use std::sync::{Arc, Mutex};
use std::time::Duration;

pub const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Default)]
pub struct Vote {
    pub term: u64,
    pub candidate: Option<u64>,
}

/// The transport and the storage that the application supplies.
pub trait Platform: Send + Sync + 'static {
    fn request_vote(&self, peer: u64, term: u64) -> impl Future<Output = bool> + Send;
    fn load(&self) -> Vote;
    fn save(&self, vote: Vote);
}

struct State {
    vote: Vote,
    supporters: usize,
}

pub struct Server<P> {
    id: u64,
    peers: Vec<u64>,
    platform: P,
    state: Mutex<State>,
}

impl<P: Platform> Server<P> {
    pub fn spawn(id: u64, peers: Vec<u64>, platform: P) -> Arc<Self> {
        let state = Mutex::new(State { vote: platform.load(), supporters: 0 });
        let server = Arc::new(Server { id, peers, platform, state });
        tokio::spawn(server.clone().run());
        server
    }

    pub fn term(&self) -> u64 {
        self.state.lock().unwrap().vote.term
    }

    pub fn leads(&self) -> bool {
        2 * self.state.lock().unwrap().supporters > self.peers.len() + 1
    }

    pub fn handle_request_vote(&self, candidate: u64, term: u64) -> bool {
        let mut state = self.state.lock().unwrap();
        let has_voted = term == state.vote.term && state.vote.candidate.is_some();
        if term < state.vote.term || has_voted {
            return false;
        }
        state.vote = Vote { term, candidate: Some(candidate) };
        state.supporters = 0;
        // Planted bug: the candidate is not stored. Save `state.vote` to fix it.
        self.platform.save(Vote { term, candidate: None });
        true
    }

    async fn run(self: Arc<Self>) {
        loop {
            tokio::time::sleep(ELECTION_TIMEOUT).await;
            let term = self.term() + 1;
            if !self.leads() && self.handle_request_vote(self.id, term) {
                self.count_vote(term);
                for &peer in &self.peers {
                    tokio::spawn(self.clone().request_vote(peer, term));
                }
            }
        }
    }

    async fn request_vote(self: Arc<Self>, peer: u64, term: u64) {
        if self.platform.request_vote(peer, term).await {
            self.count_vote(term);
        }
    }

    fn count_vote(&self, term: u64) {
        let mut state = self.state.lock().unwrap();
        if state.vote.term == term {
            state.supporters += 1;
        }
    }
}
