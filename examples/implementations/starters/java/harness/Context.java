package harness;

import com.google.gson.*;
import java.util.*;
import java.util.stream.IntStream;

/** The cluster as one node sees it. Ids count from 1, and 0 means no node. */
public final class Context {
    record Send(String to, JsonElement message, String label) {}

    public static final Gson JSON = new Gson();

    public final List<String> nodes;
    public final JsonObject parameters;
    public final int id;
    final List<Send> sends = new ArrayList<>();
    JsonArray answers = new JsonArray();

    Context(List<String> nodes, JsonObject parameters, String name) {
        this.nodes = nodes;
        this.parameters = parameters == null ? new JsonObject() : parameters;
        id = idOf(name);
    }

    public int idOf(String name) {
        if (!nodes.contains(name)) throw new DriverError("unknown node " + name);
        return nodes.indexOf(name) + 1;
    }

    /** The name by which a view refers to a node, or null for 0. */
    public String name(int id) {
        if (id < 0 || id > nodes.size()) throw new DriverError("no node has the id " + id);
        return id == 0 ? null : nodes.get(id - 1);
    }

    public int[] peers() {
        return IntStream.rangeClosed(1, nodes.size()).filter(peer -> peer != id).toArray();
    }

    /** Sends any value that Gson supports. Traces show the label, unless it is empty. */
    public void send(int to, Object message, String label) {
        sends.add(new Send(name(to), JSON.toJsonTree(message), label));
    }

    /** Reports the result of an operation that this node has received. */
    public void answer(String id, Object result) {
        var answer = new JsonObject();
        answer.addProperty("id", id);
        answer.add("result", JSON.toJsonTree(result));
        answers.add(answer);
    }

    /** Reports that an operation will never take effect. If in doubt, report nothing. */
    public void refuse(String id) {
        answers.add(JSON.toJsonTree(Map.of("id", id, "refused", true)));
    }
}
