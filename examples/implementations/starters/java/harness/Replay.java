package harness;

import static harness.Context.JSON;

import com.google.gson.*;
import harness.Host.Input;
import java.io.IOException;
import java.nio.file.*;
import java.util.*;

/** Repeats an exported run without the checker. */
final class Replay<D, V> {
    /** Limits the deliveries after one line, because nodes may exchange messages forever. */
    private static final int MAX_DELIVERIES = 200;

    record Header(String format, int version, List<String> nodes, JsonObject parameters, String property,
            Recovery recovery) {}

    record Recovery(List<String> core, String stage) {}

    /** `round` is positive in the rounds of a recovery phase. */
    record Line(int step, int round, String id, Input input, JsonArray answers) {
        List<Object> delivery() {
            // Gson's hash of a parsed number differs from that of an int, so parse every message.
            return Arrays.asList(input.from(), id, JsonParser.parseString(JSON.toJson(input.message())));
        }
    }

    private final Header header;
    private final List<Line> lines;
    private final Map<String, Host<D, V>> hosts = new HashMap<>();
    /** The last step that delivers each message. */
    private final Map<List<Object>, Integer> lastDelivery = new HashMap<>();
    private final Set<List<Object>> sent = new HashSet<>();
    private final JsonArray recordedAnswers = new JsonArray();
    private final JsonArray answers = new JsonArray();

    Replay(Harness<D, V> harness, String path) throws IOException {
        List<String> texts = Files.readAllLines(Path.of(path));
        header = texts.size() < 2 ? null : JSON.fromJson(texts.get(0), Header.class);
        if (header == null || !"splitbrain-run".equals(header.format) || header.version != 1) {
            throw new DriverError(path + " is not a splitbrain run of version 1");
        }
        lines = texts.stream().skip(1).map(text -> JSON.fromJson(text, Line.class)).toList();
        for (Line line : lines) {
            hosts.computeIfAbsent(line.id, id -> new Host<>(harness, new Context(header.nodes, header.parameters, id)));
            lastDelivery.put(line.delivery(), line.step);
            if (line.answers != null) recordedAnswers.addAll(line.answers);
        }
    }

    void run() throws Exception {
        String property = header.property;
        Line stop = stopLine();
        boolean isJudged = property.startsWith("no_panic");
        for (Line line : lines) {
            if (line == stop) breakpoint(line.step);
            if (!isPossible(line)) {
                System.err.println("skipped step " + line.step + ", which is no longer possible");
                continue;
            }
            apply(line);
            Boolean holds = holds(property);
            if (holds == null) continue;
            isJudged = true;
            if (!holds) throw new AssertionError(property + " is violated after step " + line.step);
        }

        boolean hasSameAnswers = answers.equals(recordedAnswers);
        if (property.equals("linearizable")) {
            if (hasSameAnswers) throw new AssertionError("linearizable is violated: the clients got the recorded answers");
        } else if (property.matches("recovers(_\\d+)?")) {
            boolean clientWaits = hasSameAnswers && header.recovery.stage.startsWith("answer");
            if (clientWaits || !hasRecovered()) throw new AssertionError(property + " is violated: the cluster is still stuck");
        } else if (!isJudged) {
            throw new DriverError("add the property " + property + " to holds()");
        }
    }

    /** The first line of the step that SPLITBRAIN_STOP_AT names, or null. */
    private Line stopLine() {
        String step = System.getenv().getOrDefault("SPLITBRAIN_STOP_AT", "");
        if (step.isEmpty()) return null;
        for (Line line : lines) {
            if (step.equals(String.valueOf(line.step))) return line;
        }
        throw new DriverError("SPLITBRAIN_STOP_AT: no node has an input in step " + step);
    }

    /** Waits for a line on stdin, so that a debugger can attach. A debugger can also break here. */
    private static void breakpoint(int step) throws IOException {
        long pid = ProcessHandle.current().pid();
        System.err.println("stopped before step " + step + ": attach a debugger to process " + pid + ", and press Enter");
        System.in.read();
    }

    private boolean isPossible(Line line) {
        Input input = line.input;
        return switch (input.type()) {
            case "message" -> sent.contains(line.delivery());
            case "timeout", "request" -> {
                String argument = input.operation() == null ? input.target() : input.operation().key();
                List<String> enabled = hosts.get(line.id).running().enabled();
                yield enabled.contains(input.name()) || enabled.contains(input.name() + "(" + argument + ")");
            }
            default -> true;
        };
    }

    private void apply(Line line) throws Exception {
        var queue = new ArrayList<>(List.of(line));
        for (int i = 0; i < Math.min(queue.size(), MAX_DELIVERIES); i++) {
            Line current = queue.get(i);
            Host<D, V> host = hosts.get(current.id);
            host.apply(current.input);
            answers.addAll(host.cx.answers);
            for (Context.Send send : host.cx.sends) {
                var input = new Input("message", null, current.id, send.message(), null, null);
                var next = new Line(line.step, line.round, send.to(), input, null);
                sent.add(next.delivery());
                // Repaired code recovers with messages that are not in the file.
                boolean isNew = lastDelivery.getOrDefault(next.delivery(), 0) <= line.step;
                if (isNew && line.round > 0 && header.recovery.core.contains(send.to())) queue.add(next);
            }
        }
    }

    private List<Node<V>> running(Collection<String> names) {
        return names.stream().map(name -> hosts.get(name).node).filter(Objects::nonNull).toList();
    }

    private Boolean holds(String property) {
        List<Node<V>> nodes = running(hosts.keySet());
        List<V> views = nodes.stream().map(Node::view).toList();
        if (property.equals("election_safety")) return electionSafety(views);
        return nodes.isEmpty() ? null : nodes.get(0).holds(property, views);
    }

    private boolean electionSafety(List<V> views) {
        var terms = new HashSet<JsonElement>();
        for (V view : views) {
            JsonObject fields = JSON.toJsonTree(view).getAsJsonObject();
            boolean leads = new JsonPrimitive(true).equals(fields.get("leads"));
            if (leads && !terms.add(fields.get("term"))) return false;
        }
        return true;
    }

    private boolean hasRecovered() {
        List<Node<V>> core = running(header.recovery.core);
        List<V> views = core.stream().map(Node::view).toList();
        return core.stream().anyMatch(node -> node.recovered(views));
    }
}
