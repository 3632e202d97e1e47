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

/** Wraps the client library with etcdctl's error handling and log lines. */
public final class EtcdctlClient implements AutoCloseable {
    private static final String RETRY_CALLER = "client/EtcdctlClient.java";

    private final Client client;
    private final Terminal terminal;
    private final String logger;
    private final ConnectionHints hints;

    /**
     * Creates a client that connects on its first request.
     *
     * @param logger the logger name in log lines. With the default name, an authentication failure
     *     exits the tool; with any other, it is an ordinary RPC failure.
     */
    public EtcdctlClient(ClientConfig config, Terminal terminal, String logger) {
        this.client = Client.connect(config);
        this.terminal = terminal;
        this.logger = logger;
        this.hints = new ConnectionHints(terminal);
        client.onConnectionFailure(hints::report);
    }

    /** Returns the underlying client, for watches and lease keep-alives. */
    public Client client() {
        return client;
    }

    /** Makes an idempotent call, which is retried if a member is unavailable. */
    public <Q, S> S read(MethodDescriptor<Q, S> method, Q request) {
        return call(method, request, RetryPolicy.IDEMPOTENT);
    }

    /** Makes a call that is retried only if no member has received it. */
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

    /** Like etcd's tool, treats an authentication failure as a connection failure. */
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

    /** Starts a server-streaming call. */
    public <Q, S> ResponseStream<S> stream(
            MethodDescriptor<Q, S> method, Q request, Duration timeout) {
        try {
            return client.stream(method, request, timeout);
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw authenticationFailure(e);
            throw new RpcException(e.getStatus());
        }
    }

    /** Returns the next response, or empty at the end of the stream. */
    public <S> Optional<S> next(ResponseStream<S> stream) {
        try {
            return stream.next();
        } catch (StatusRuntimeException e) {
            throw new RpcException(e.getStatus());
        }
    }

    /** Opens a bidirectional stream. */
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
