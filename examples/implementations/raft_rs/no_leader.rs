//! A quorum of raft-rs 0.7.0 elects no leader if its nodes have different priorities.
//!
//! With the argument `control`, the priorities are equal, and node 2 is elected.

mod cluster;

use raft::StateRole;

fn main() {
    let mut cluster = cluster::Cluster::start();
    if std::env::args().nth(1).as_deref() != Some("control") {
        cluster.call(1, |node| node.set_priority(1));
    }

    // Node 1 is cut off with entry 2 of term 1. Node 3 commits entry 2 of term 2, and stops.
    cluster.call(1, |node| node.propose(vec![], b"x".into()).unwrap());
    cluster.call(3, |node| node.campaign().unwrap());
    cluster.deliver(|m| m.from != 1 && m.to != 1);

    // Node 2 rejects node 1 for its older log. Node 1 rejects node 2 for its lower priority,
    // which only a longer log overrides.
    for _ in 0..1000 {
        for id in [1, 2] {
            cluster.call(id, |node| _ = node.tick());
        }
        cluster.deliver(|m| m.from != 3 && m.to != 3);
    }
    let mut has_leader = false;
    for id in [1, 2] {
        cluster.call(id, |node| {
            println!("node {id} is a {:?} in term {}", node.raft.state, node.raft.term);
            has_leader |= node.raft.state == StateRole::Leader;
        });
    }
    if !has_leader {
        cluster::report_bug("no leader: the nodes of a quorum reject each other");
    }
}
