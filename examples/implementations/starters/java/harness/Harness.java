package harness;

import java.util.function.Supplier;

/**
 * The driver protocol of splitbrain. D is everything that survives a crash, and V is a view.
 *
 * <p>Do not edit a copy of this folder: `splitbrain new --refresh` replaces it.
 */
public record Harness<D, V>(Supplier<D> emptyDisk, Factory<D, V> factory) {
    public interface Factory<D, V> {
        /** Starts or restarts a node from its disk. */
        Node<V> start(Context cx, D disk) throws Exception;
    }

    /** Replays the exported run that the first argument names. Without one, serves until stdin ends. */
    public void run(String[] arguments) throws Exception {
        if (arguments.length > 0) replay(arguments[0]);
        else Server.serve(this);
        // The library's threads would keep the JVM alive.
        System.exit(0);
    }

    /** Repeats an exported run, and throws if the bug is still there. Call it from a test. */
    public void replay(String path) throws Exception {
        new Replay<>(this, path).run();
    }
}
