package io.quorate.etcdctl.connection;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.BidiStream;
import io.quorate.api.client.Client;
import io.quorate.api.client.LoginException;
import io.quorate.api.client.ResponseStream;
import io.quorate.api.client.RetryPolicy;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.LogLine;
import io.quorate.cli.terminal.Terminal;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The cluster at the endpoints, with the failures and log lines of etcdctl. */
public final class EtcdctlClient implements AutoCloseable {
    private static final String RETRY_CALLER = "client/Cluster.java";

    private final Client client;
    private final Terminal terminal;
    private final String logger;
    private final ConnectionHints hints;

    /**
     * Connects with the first call.
     *
     * @param logger the name in log lines; by another than the usual one a failed login is an
     *     answer like others, not the end
     */
    public EtcdctlClient(ClientConfig config, Terminal terminal, String logger) {
        this.client = Client.connect(config);
        this.terminal = terminal;
        this.logger = logger;
        this.hints = new ConnectionHints(terminal);
        client.onConnectionFailure(hints::report);
    }

    /** The library's client, for its watches. */
    public Client client() {
        return client;
    }

    /** A call that may be made again when a member is unavailable. */
    public <Q, S> S read(MethodDescriptor<Q, S> method, Q request) {
        return call(method, request, RetryPolicy.IDEMPOTENT);
    }

    /** A call that is made again only when no member has seen it. */
    public <Q, S> S write(MethodDescriptor<Q, S> method, Q request) {
        return call(method, request, RetryPolicy.NON_IDEMPOTENT);
    }

    private <Q, S> S call(MethodDescriptor<Q, S> method, Q request, RetryPolicy retry) {
        try {
            return client.call(method, request, retry);
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw authenticationFailure(e);
            log(method, e);
            throw new RpcException(e.getStatus());
        }
    }

    private static boolean isAuthenticationFailure(StatusRuntimeException e) {
        return e.getStatus().getCause() instanceof LoginException;
    }

    /** To etcdctl a login is a part of connecting. */
    private RuntimeException authenticationFailure(StatusRuntimeException e) {
        log(AuthGrpc.getAuthenticateMethod(), e);
        RpcException failure = new RpcException(e.getStatus());
        return logger.equals(CommandContext.LOGGER)
                ? new ExitException(ExitException.BAD_CONNECTION, failure.getMessage())
                : failure;
    }

    private void log(MethodDescriptor<?, ?> method, StatusRuntimeException e) {
        terminal.printlnErr(
                new LogLine(
                                "warn",
                                Instant.now(),
                                logger,
                                RETRY_CALLER,
                                "retrying of unary invoker failed")
                        .with("target", target())
                        .with("method", "/" + method.getFullMethodName())
                        .with("attempt", 0)
                        .with("error", error(e.getStatus()))
                        .toString());
    }

    /** As in etcd, a request that timed out while connecting is logged with the cause. */
    private static String error(Status status) {
        Optional<String> cause = ConnectionHints.causeOf(status.getCause());
        boolean timedOutConnecting =
                status.getCode() == Status.Code.DEADLINE_EXCEEDED && cause.isPresent();
        return RpcException.formatStatus(status) + (timedOutConnecting ? ": " + cause.get() : "");
    }

    private String target() {
        String first = client.config().endpoints().getFirst();
        int scheme = first.indexOf("://");
        return "etcd-endpoints://quorate/" + (scheme < 0 ? first : first.substring(scheme + 3));
    }

    /** Answers to one request. */
    public <Q, S> ResponseStream<S> stream(
            MethodDescriptor<Q, S> method, Q request, Duration timeout) {
        try {
            return client.stream(method, request, timeout);
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw authenticationFailure(e);
            throw new RpcException(e.getStatus());
        }
    }

    /** The next answer; empty at the end. */
    public <S> Optional<S> next(ResponseStream<S> stream) {
        try {
            return stream.next();
        } catch (StatusRuntimeException e) {
            throw new RpcException(e.getStatus());
        }
    }

    /** Requests and answers. */
    public <Q, S> BidiStream<Q, S> open(MethodDescriptor<Q, S> method) {
        try {
            return client.open(method, Duration.ZERO);
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw authenticationFailure(e);
            throw new RpcException(e.getStatus());
        }
    }

    @Override
    public void close() {
        hints.close();
        client.close();
    }
}
