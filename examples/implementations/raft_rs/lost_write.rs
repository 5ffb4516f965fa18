//! raft-rs 0.7.0 loses a committed entry.
//!
//! With the argument `no-request`, node 3 does not request a snapshot, and nothing is lost.

mod cluster;

fn main() {
    let mut cluster = cluster::Cluster::start();

    // Entry 2 is committed with node 2. Node 3 stores entries 2 and 3, but its answers are delayed.
    cluster.call(1, |node| node.ping());
    cluster.call(1, |node| node.propose(vec![], b"x".into()).unwrap());
    cluster.deliver(|m| m.from != 3);
    cluster.call(1, |node| node.propose(vec![], b"y".into()).unwrap());
    cluster.deliver(|m| m.to == 3);

    // The leader's transport times out, and the leader compacts its log. When the answers arrive,
    // it sends node 3 a snapshot at index 2, and then commits entry 3.
    cluster.call(1, |node| node.report_unreachable(3));
    cluster.call(1, |node| node.store().wl().compact(2).unwrap());
    cluster.deliver(|m| m.to == 1);

    // Node 3 requests a snapshot at index 3. It accepts the one at index 2, and discards entry 3.
    if std::env::args().nth(1).as_deref() != Some("no-request") {
        cluster.call(3, |node| node.request_snapshot().unwrap());
    }
    cluster.deliver(|m| m.has_snapshot());

    // Node 1 becomes unreachable, and node 3 is elected.
    cluster.call(3, |node| node.campaign().unwrap());
    cluster.deliver(|m| m.from != 1 && m.to != 1);
    if cluster.third_entries.iter().any(|data| data != "y") {
        cluster::report_bug("a committed entry is lost");
    }
}
