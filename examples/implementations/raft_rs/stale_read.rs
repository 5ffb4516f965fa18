//! raft-rs 0.7.0 lets a deposed leader serve a stale read, after another read has been retried.
//!
//! With the argument `control`, the retry has a new context, and the stale read is not served.

mod cluster;

fn main() {
    let mut cluster = cluster::Cluster::start();
    let retry = if std::env::args().nth(1).as_deref() == Some("control") { "A2" } else { "A" };

    // Node 2 forwards a read twice. The retry and its reply to the heartbeat are delayed.
    cluster.call(2, |node| node.read_index("A".into()));
    cluster.deliver(|m| m.from == 2);
    cluster.call(2, |node| node.read_index(retry.into()));
    cluster.deliver(|m| m.from != 2);

    // Node 1 pauses. The others elect node 3, and commit a write.
    cluster.call(3, |node| node.campaign().unwrap());
    cluster.deliver(|m| m.to != 1);
    cluster.call(3, |node| node.propose(vec![], b"x".into()).unwrap());
    cluster.deliver(|m| m.to != 1);

    // The retry is queued behind a new read, and the old reply confirms both.
    cluster.call(1, |node| node.read_index("B".into()));
    cluster.deliver(|m| m.from == 2);
    if cluster.reads.iter().any(|(context, index)| context == "B" && *index < 3) {
        cluster::report_bug("stale read: B began after entry 3 was applied");
    }
}
