package io.quorate.engine.service.v2;

import io.grpc.Attributes;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.v2.auth.CertificateUserMapper;
import io.quorate.engine.service.v2.protocol.V2Backend;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A member whose v2 API is called without a network. */
public final class V2Member extends TestMember {
    private final HttpHandler api;

    public V2Member() {
        this(RequestPolicies.NONE);
    }

    V2Member(RequestPolicies policies) {
        awaitReady();
        startTicks();
        var noCertificateUsers = new CertificateUserMapper(certificate -> Optional.empty());
        this.api =
                V2Api.of(
                        new V2Backend(node.api(), new Pipeline(node.api(), policies), wallClock),
                        Passwords.MIN_COST,
                        noCertificateUsers);
    }

    /**
     * Sends {@code METHOD[@USER:PASSWORD] PATH [BODY]}. A body that starts with a brace is sent as
     * JSON, any other as a form.
     *
     * @param extraHeaders alternating header names and values, which take precedence over the
     *     defaults
     */
    public RecordedResponse send(String requestLine, String... extraHeaders) {
        String[] parts = requestLine.split(" ", 3);
        String[] methodAndCredentials = parts[0].split("@", 2);
        byte[] body = (parts.length < 3 ? "" : parts[2]).getBytes(StandardCharsets.UTF_8);
        List<String> headers = new ArrayList<>(List.of(extraHeaders));
        headers.addAll(List.of("host", "a"));
        if (parts.length == 3) {
            headers.add("content-type");
            headers.add(
                    parts[2].startsWith("{")
                            ? "application/json"
                            : "application/x-www-form-urlencoded");
        }
        if (methodAndCredentials.length == 2) {
            byte[] credentials = methodAndCredentials[1].getBytes(StandardCharsets.UTF_8);
            headers.add("authorization");
            headers.add("Basic " + Base64.getEncoder().encodeToString(credentials));
        }
        RecordedResponse response = new RecordedResponse();
        var request = new HttpRequest(methodAndCredentials[0], parts[1], headers, Attributes.EMPTY);
        response.requestListener = api.open(request, response);
        response.requestListener.onBody(body, 0, body.length);
        response.requestListener.onRequestEnd();
        return response;
    }

    @Override
    public void close() {
        super.close();
        assertNoFailure();
    }

    /** Records a response. */
    public static final class RecordedResponse implements HttpResponseWriter {
        public final BlockingQueue<String> chunks = new LinkedBlockingQueue<>();
        public HttpRequestListener requestListener;
        public ResponseHead head;

        /** Returns the body of a response that is complete. */
        public String body() {
            var body = new StringBuilder(chunks.remove());
            for (String chunk = chunks.poll();
                    chunk != null && !chunk.equals("END");
                    chunk = chunks.poll()) {
                body.append(chunk);
            }
            return body.toString();
        }

        public String nextChunk() throws InterruptedException {
            return chunks.poll(30, TimeUnit.SECONDS);
        }

        /** Returns the value of a header, or an empty string. */
        public String header(String name) {
            return new String(head.fields().encodeHttp1(), StandardCharsets.ISO_8859_1)
                    .lines()
                    .filter(line -> line.startsWith(name + ": "))
                    .map(line -> line.substring(name.length() + 2))
                    .findFirst()
                    .orElse("");
        }

        @Override
        public void addHeaders(HeaderFields fields) {
            throw new AssertionError("only the connection adds headers");
        }

        @Override
        public void send(ResponseHead responseHead, byte[] body) {
            head = responseHead;
            chunks.add(new String(body, StandardCharsets.UTF_8));
        }

        @Override
        public void begin(ResponseHead responseHead) {
            head = responseHead;
        }

        @Override
        public void write(byte[] bytes) {
            chunks.add(new String(bytes, StandardCharsets.UTF_8));
        }

        @Override
        public void end() {
            chunks.add("END");
        }

        @Override
        public boolean isReady() {
            return true;
        }
    }
}
