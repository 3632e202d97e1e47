package io.quorate.engine.v2;

import io.grpc.Attributes;
import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.calls.Oversight;
import io.quorate.engine.fixtures.InMemoryStorageEnv;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeConfig;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.tokens.Passwords;

import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A member of its own in the heap, and the v2 API on it without a network. */
final class TestMember implements AutoCloseable {
    final Node node;
    private final HttpCalls api;

    TestMember() {
        this(Oversight.NONE);
    }

    TestMember(Oversight oversight) {
        this(oversight, InstantSource.system());
    }

    TestMember(Oversight oversight, InstantSource clock) {
        var storage = new MemoryStorageProvider();
        this.node =
                Node.start(
                        NodeConfig.single(
                                "default",
                                List.of("http://127.0.0.1:2379"),
                                List.of("http://127.0.0.1:2380"),
                                "etcd-cluster"),
                        storage.openLog(new InMemoryStorageEnv()),
                        storage.openState(new InMemoryStorageEnv()),
                        new MetricRegistry(),
                        new NodeListener() {
                            @Override
                            public void failed(Throwable cause) {
                                throw new AssertionError(cause);
                            }
                        });
        node.ready().orTimeout(30, TimeUnit.SECONDS).join();
        var nobody = new ClientNames(certificate -> Optional.empty());
        this.api = V2Api.of(new Replica(node, clock), Passwords.COST_MIN, nobody, oversight);
    }

    /**
     * Sends {@code METHOD[@USER:PASSWORD] PATH [BODY]}; a body in braces is JSON, others forms.
     *
     * @param first names and values of header fields that count before all others
     */
    Reply send(String line, String... first) {
        String[] words = line.split(" ", 3);
        String[] method = words[0].split("@", 2);
        byte[] body = (words.length < 3 ? "" : words[2]).getBytes(StandardCharsets.UTF_8);
        List<String> fields = new ArrayList<>(List.of(first));
        fields.addAll(List.of("host", "a"));
        if (words.length == 3) {
            fields.add("content-type");
            fields.add(
                    words[2].startsWith("{")
                            ? "application/json"
                            : "application/x-www-form-urlencoded");
        }
        if (method.length == 2) {
            byte[] login = method[1].getBytes(StandardCharsets.UTF_8);
            fields.add("authorization");
            fields.add("Basic " + Base64.getEncoder().encodeToString(login));
        }
        Reply reply = new Reply();
        var request = new HttpRequest(method[0], words[1], fields, Attributes.EMPTY);
        reply.call = api.open(request, reply);
        reply.call.body(body, 0, body.length);
        reply.call.end();
        return reply;
    }

    @Override
    public void close() {
        node.close();
    }

    /** An answer, as a client sees it. */
    static final class Reply implements HttpReply {
        final BlockingQueue<String> pieces = new LinkedBlockingQueue<>();
        HttpCall call;
        ReplyHead head;

        /** All of an answer that does not go on. */
        String body() {
            return pieces.remove();
        }

        String next() throws InterruptedException {
            return pieces.poll(30, TimeUnit.SECONDS);
        }

        /** The value of a header field; empty for none. */
        String header(String name) {
            return new String(head.fields().http1(), StandardCharsets.ISO_8859_1)
                    .lines()
                    .filter(line -> line.startsWith(name + ": "))
                    .map(line -> line.substring(name.length() + 2))
                    .findFirst()
                    .orElse("");
        }

        @Override
        public void add(HeaderFields fields) {
            throw new AssertionError("added by the connection");
        }

        @Override
        public void send(ReplyHead answer, byte[] body) {
            head = answer;
            pieces.add(new String(body, StandardCharsets.UTF_8));
        }

        @Override
        public void begin(ReplyHead answer) {
            head = answer;
        }

        @Override
        public void write(byte[] bytes) {
            pieces.add(new String(bytes, StandardCharsets.UTF_8));
        }

        @Override
        public void end() {
            pieces.add("END");
        }

        @Override
        public boolean isReady() {
            return true;
        }
    }
}
