package io.quorate.api.listener;

import io.quorate.api.grpc.GrpcPeer;
import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;

import java.nio.charset.StandardCharsets;

/**
 * Calls behind {@link KnownHosts}, {@link Cors} and, for every method, the {@link OriginPolicy}.
 */
public final class GuardedCalls implements HttpCalls {
    private static final HeaderFields TEXT =
            HeaderFields.of(
                    "Content-Type",
                    "text/plain; charset=utf-8",
                    "X-Content-Type-Options",
                    "nosniff");
    private static final ReplyHead MISDIRECTED = new ReplyHead(421, TEXT);
    private static final ReplyHead FORBIDDEN = new ReplyHead(403, TEXT);
    private static final ReplyHead EMPTY = new ReplyHead(200, HeaderFields.of());

    private final HttpCalls calls;
    private final KnownHosts hosts;
    private final Cors cors;

    public GuardedCalls(HttpCalls calls, KnownHosts hosts, Cors cors) {
        this.calls = calls;
        this.hosts = hosts;
        this.cors = cors;
    }

    @Override
    public boolean serves(HttpRequest request) {
        return calls.serves(request);
    }

    @Override
    public HttpCall open(HttpRequest request, HttpReply reply) {
        String host = request.header("host");
        boolean encrypted = Boolean.TRUE.equals(request.attributes().get(GrpcPeer.ENCRYPTED));
        if (!encrypted && !hosts.knows(host)) {
            String refusal = KnownHosts.refusal(host) + "\n";
            return HttpCall.answered(
                    () -> reply.send(MISDIRECTED, refusal.getBytes(StandardCharsets.UTF_8)));
        }
        cors.fieldsFor(request.header("origin")).ifPresent(reply::add);
        if (request.method().equals("OPTIONS")) {
            return HttpCall.answered(() -> reply.send(EMPTY, new byte[0]));
        }
        if (!cors.policy().allows(request::header, encrypted)) {
            byte[] rejection = (OriginPolicy.REJECTION + "\n").getBytes(StandardCharsets.UTF_8);
            return HttpCall.answered(() -> reply.send(FORBIDDEN, rejection));
        }
        return calls.open(request, reply);
    }
}
