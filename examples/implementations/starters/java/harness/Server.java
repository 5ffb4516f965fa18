package harness;

import static harness.Context.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.*;
import com.google.gson.annotations.SerializedName;
import harness.Host.Input;
import java.io.*;
import java.security.*;
import java.util.*;

/** Answers the requests of the checker. */
final class Server {
    record Request(String id, List<String> nodes, JsonObject parameters, List<Input> inputs,
            @SerializedName("continue") boolean continues, Boolean key) {}

    static String digest(String state) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(state.getBytes(UTF_8)));
    }

    /** Findings are grouped by the first line: the root cause, and its first frame outside the JDK. */
    static String describe(Throwable thrown) {
        while (thrown.getCause() != null) thrown = thrown.getCause();
        var site = Arrays.stream(thrown.getStackTrace()).filter(frame -> !"java.base".equals(frame.getModuleName()));
        return site.findFirst().map(frame -> frame.getFileName() + ":" + frame.getLineNumber() + ": ").orElse("") + thrown;
    }

    static JsonElement answer(Host<?, ?> host, Request request) throws Exception {
        try {
            for (Input input : request.inputs) host.apply(input);
        } catch (Exception | AssertionError | StackOverflowError thrown) {
            return JSON.toJsonTree(Map.of("panic", describe(thrown)));
        }
        Node<?> node = host.running();
        var reply = new TreeMap<String, Object>(
                Map.of("continue", true, "view", node.view(), "enabled", node.enabled(), "sends", host.cx.sends));
        String state = Boolean.FALSE.equals(request.key) ? null : node.state();
        if (state != null) {
            String disk = JSON.toJson(host.disk);
            reply.putAll(Map.of("key", digest(state + disk), "disk", digest(disk), "state", state));
        }
        // Gson would omit a null result, so the answers bypass it.
        JsonObject tree = JSON.toJsonTree(reply).getAsJsonObject();
        tree.add("answers", host.cx.answers);
        return tree;
    }

    static <D, V> void serve(Harness<D, V> harness) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        var out = new PrintStream(System.out, true, UTF_8);
        System.setOut(System.err); // Keeps the library's logging out of the replies.
        var hosts = new HashMap<String, Host<D, V>>();
        for (String line; (line = in.readLine()) != null; ) {
            Request request = JSON.fromJson(line, Request.class);
            if (!request.continues || !hosts.containsKey(request.id)) {
                hosts.put(request.id, new Host<>(harness, new Context(request.nodes, request.parameters, request.id)));
            }
            out.println(answer(hosts.get(request.id), request));
        }
    }
}
