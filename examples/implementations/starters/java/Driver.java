// A splitbrain driver. Replace the toy with calls to your library.
//
//     splitbrain check adapter.py --search hunt --out run.jsonl
//     java -ea -cp "target/classes:target/dependency/*" Driver run.jsonl

import static harness.Context.JSON;

import com.google.gson.*;
import harness.*;
import harness.Node.Operation;
import java.util.*;

/**
 * This toy has four planted bugs. It elects a leader, which serves one operation at a time, and answers
 * once every node has it in its log.
 */
public class Driver {
    /** Everything that survives a crash. */
    static class Disk {
        int term, voted;
        List<Operation> log = new ArrayList<>();
    }

    /** Any class that Gson supports. */
    record Message(String type, int term, List<Operation> log, Integer index) {}

    /** Fields of the adapter's view_class. */
    record View(boolean leads, int term, String voted, Integer version) {}

    static class ToyNode implements Node<View> {
        final transient Context cx;
        final Disk disk;
        final Set<Integer> votes = new TreeSet<>();
        /** The nodes that have stored the pending operation, if there is one. */
        final Set<Integer> acks = new TreeSet<>();
        int term, voted, applied;

        /** Starts or restarts the node from its disk. */
        ToyNode(Context cx, Disk disk) {
            this.cx = cx;
            this.disk = disk;
            term = disk.term;
            voted = disk.voted;
        }

        /** Runs a timeout or request of the adapter. */
        public void event(Event event) throws Exception {
            switch (event.name()) {
                case "campaign" -> {
                    store(term + 1, cx.id);
                    votes.clear();
                    votes.add(cx.id);
                    broadcast("request_vote", null);
                }
                // Planted bug: a lost append is never sent again. Broadcast as in `propose` to fix it.
                case "heartbeat" -> broadcast("heartbeat", null);
                case "put" -> propose(event.operation());
                // Planted bug: a new leader has not applied earlier writes. Propose the read to fix it.
                case "get" -> execute(event.operation());
                default -> throw new DriverError("unknown event " + event.name());
            }
        }

        void broadcast(String type, List<Operation> log) {
            for (int peer : cx.peers()) cx.send(peer, new Message(type, term, log, null), "");
        }

        void propose(Operation operation) {
            disk.log.add(operation);
            acks.add(cx.id);
            broadcast("append", disk.log);
        }

        /** Answers a put with true, and a get with the latest value or null. */
        void execute(Operation operation) {
            Object latest = null;
            for (Operation entry : disk.log.stream().limit(applied).toList()) {
                if (entry.key().equals(operation.key()) && entry.value() != null) latest = entry.value();
            }
            cx.answer(operation.id(), operation.value() == null ? latest : true);
        }

        public void receive(int from, JsonElement wire) throws Exception {
            Message message = JSON.fromJson(wire, Message.class);
            if (message.term < term) return;
            if (message.term > term) {
                store(message.term, 0);
                votes.clear();
                acks.clear();
            }
            if (message.type.equals("request_vote") && voted == 0) {
                store(term, from);
                cx.send(from, new Message("vote", term, null, null), "");
            } else if (message.type.equals("vote") && !votes.isEmpty()) {
                // Planted bug: the network can duplicate a vote. Delete the assertion to fix it.
                assert !votes.contains(from) : "a node voted twice";
                votes.add(from);
            } else if (message.type.equals("append")) {
                // A late append must not shorten the log.
                if (Collections.indexOfSubList(disk.log, message.log) != 0) {
                    disk.log = new ArrayList<>(message.log);
                    acks.clear();
                }
                cx.send(from, new Message("ack", term, null, message.log.size()), "");
            } else if (message.type.equals("ack") && !acks.isEmpty() && message.index == disk.log.size()) {
                acks.add(from);
                if (acks.size() == cx.nodes.size()) {
                    acks.clear();
                    applied = message.index;
                    execute(disk.log.get(applied - 1));
                }
            }
        }

        void store(int term, int voted) {
            this.term = term;
            this.voted = voted;
            disk.term = term;
            // Planted bug: the vote is not stored. Write `disk.voted = voted` to fix it.
            disk.voted = 0;
        }

        /** The events that can occur now. */
        public List<String> enabled() {
            if (!view().leads) return List.of("campaign");
            if (!hasClients()) return List.of();
            return acks.isEmpty() ? List.of("heartbeat", "put", "get") : List.of("heartbeat");
        }

        boolean hasClients() {
            return new JsonPrimitive(true).equals(cx.parameters.get("has_clients"));
        }

        public View view() {
            Integer version = hasClients() ? disk.log.size() : null;
            return new View(2 * votes.size() > cx.nodes.size(), term, cx.name(voted), version);
        }

        /** The whole state of the node. Only an exhaustive search needs it, so you may delete it. */
        public String state() {
            return JSON.toJson(this);
        }

        /** Whether, at the end of a replay, this node accepts writes and the core has caught up with it. */
        public boolean recovered(List<View> core) {
            return enabled().contains("put")
                    && core.stream().allMatch(view -> view.term == term && view.version == disk.log.size());
        }
    }

    public static void main(String[] arguments) throws Exception {
        new Harness<>(Disk::new, ToyNode::new).run(arguments);
    }
}
