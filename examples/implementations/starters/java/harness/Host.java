package harness;

import com.google.gson.*;

/** A disk, and its node unless that has crashed. */
final class Host<D, V> {
    record Input(String type, String name, String from, JsonElement message, String target, Node.Operation operation) {}

    private final Harness<D, V> harness;
    final Context cx;
    D disk;
    Node<V> node;

    Host(Harness<D, V> harness, Context cx) {
        this.harness = harness;
        this.cx = cx;
        disk = harness.emptyDisk().get();
    }

    Node<V> running() {
        if (node == null) throw new DriverError("the node has not started");
        return node;
    }

    void apply(Input input) throws Exception {
        cx.sends.clear();
        cx.answers = new JsonArray();
        switch (input.type) {
            case "start" -> node = harness.factory().start(cx, disk);
            case "timeout", "request" -> running().event(new Node.Event(input.name, input.target, input.operation));
            case "message" -> running().receive(cx.idOf(input.from), input.message);
            case "crash" -> node = null;
            case "wipe" -> {
                node = null;
                disk = harness.emptyDisk().get();
            }
            default -> throw new DriverError("unknown input " + input.type);
        }
    }
}
