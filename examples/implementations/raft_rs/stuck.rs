//! A quorum of raft-rs 0.7.0 commits nothing after `request_snapshot`.
//!
//! With the argument `control`, node 2 does not request a snapshot, and the writes are committed.

mod cluster;

fn main() {
    let mut cluster = cluster::Cluster::start();

    // Nodes 2 and 3 store entry 2, and node 1 stops before it has committed it.
    cluster.call(1, |node| node.propose(vec![], b"x".into()).unwrap());
    cluster.deliver(|m| m.to != 1);
    if std::env::args().nth(1).as_deref() != Some("control") {
        cluster.call(2, |node| node.request_snapshot().unwrap());
    }

    // Node 2 rejects every append until it has a snapshot at index 2, which needs it to accept one.
    cluster.call(3, |node| node.campaign().unwrap());
    for _ in 0..1000 {
        cluster.deliver(|m| m.to != 1);
        for id in [2, 3] {
            cluster.call(id, |node| _ = node.tick());
        }
    }
    cluster.call(3, |node| {
        let (role, log) = (node.raft.state, &node.raft.raft_log);
        println!("{role:?} has committed {} of {} entries", log.committed, log.last_index());
        if log.committed < log.last_index() {
            cluster::report_bug("stuck: the quorum commits nothing");
        }
    });
}
