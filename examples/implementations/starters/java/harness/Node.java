package harness;

import com.google.gson.JsonElement;
import java.util.List;

/** One running node. A crash discards it, and keeps its disk. V is the class of its view. */
public interface Node<V> {
    /** The call of a client. A missing argument is null. */
    record Operation(String id, String key, Long value, Long expected) {}

    /** The target, which is a node's name, and the operation are null unless the adapter declares them. */
    record Event(String name, String target, Operation operation) {}

    /** Runs a timeout or request of the adapter. */
    void event(Event event) throws Exception;

    /** Handles a message that another node has passed to {@link Context#send}. */
    void receive(int from, JsonElement message) throws Exception;

    /** The events that can occur now. */
    List<String> enabled();

    /** The fields of the adapter's view_class. */
    V view();

    /** The whole state of the node. Only an exhaustive search needs it, and Gson must then support the disk. */
    default String state() {
        return null;
    }

    /**
     * Evaluates a property during a replay, on the views of the running nodes. Returns null for an unknown
     * property. election_safety is built in.
     */
    default Boolean holds(String property, List<V> views) {
        return null;
    }

    /** Whether, at the end of a replay, this node accepts writes and the core has caught up with it. */
    default boolean recovered(List<V> core) {
        throw new DriverError("implement recovered() to replay a stuck cluster");
    }
}
