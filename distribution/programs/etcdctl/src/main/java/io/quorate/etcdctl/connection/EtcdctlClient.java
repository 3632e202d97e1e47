package io.quorate.etcdctl.connection;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.BidiStream;
import io.quorate.api.client.Client;
import io.quorate.api.client.ResponseStream;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.client.rpc.LoginException;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.LogLine;
import io.quorate.cli.terminal.Terminal;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;

/** Wraps the client library with etcdctl's error handling and log lines. */
public final class EtcdctlClient implements AutoCloseable {
    private static final String LOG_CALLER = "client/EtcdctlClient.java";

    private final RpcClient transport;
    private final Client delegate;
    private final Terminal terminal;
    private final String loggerName;
    private final ConnectionHints hints;

    /**
     * Creates a client that connects on its first request.
     *
     * @param loggerName the logger name in log lines. With the default name, an authentication
     *     failure exits the tool; with any other, it is an ordinary RPC failure.
     */
    public EtcdctlClient(ClientConfig config, Terminal terminal, String loggerName) {
        this(config, ClientPolicy.TOOL, terminal, loggerName);
    }

    EtcdctlClient(ClientConfig config, ClientPolicy policy, Terminal terminal, String loggerName) {
        this.transport = new RpcClient(config, policy);
        this.delegate = Clients.over(transport);
        this.terminal = terminal;
        this.loggerName = loggerName;
        this.hints = new ConnectionHints(terminal);
        transport.onConnectionFailures(failures -> failures.forEach(hints::report));
    }

    /** Returns the underlying client, for watches and lease keep-alives. */
    public Client delegate() {
        return delegate;
    }

    /** Sends an idempotent request, which is retried if a member is unavailable. */
    public <ReqT, RespT> RespT read(MethodDescriptor<ReqT, RespT> method, ReqT request) {
        return call(method, request, RetryPolicy.IDEMPOTENT);
    }

    /** Sends a request that is retried only if no member has received it. */
    public <ReqT, RespT> RespT write(MethodDescriptor<ReqT, RespT> method, ReqT request) {
        return call(method, request, RetryPolicy.NON_IDEMPOTENT);
    }

    private <ReqT, RespT> RespT call(
            MethodDescriptor<ReqT, RespT> method, ReqT request, RetryPolicy retryPolicy) {
        return run(method, _ -> transport.newCall(method, request, retryPolicy).execute());
    }

    /** Runs an operation of the client library, and reports its failure as that of a method. */
    public <T> T run(MethodDescriptor<?, ?> method, Function<Client, T> operation) {
        try {
            return operation.apply(delegate);
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw logAndConvertAuthFailure(e);
            logFailure(method, e);
            throw new RpcException(e.getStatus());
        }
    }

    private static boolean isAuthenticationFailure(StatusRuntimeException e) {
        return e.getStatus().getCause() instanceof LoginException;
    }

    /**
     * Logs an authentication failure and returns the exception to throw. With the default logger
     * name, the command exits as for a connection failure, like etcd's etcdctl.
     */
    private RuntimeException logAndConvertAuthFailure(StatusRuntimeException e) {
        logFailure(AuthGrpc.getAuthenticateMethod(), e);
        RpcException failure = new RpcException(e.getStatus());
        return loggerName.equals(CommandContext.CLIENT_LOGGER_NAME)
                ? new ExitException(ExitException.BAD_CONNECTION, failure.getMessage())
                : failure;
    }

    private void logFailure(MethodDescriptor<?, ?> method, StatusRuntimeException e) {
        terminal.printlnErr(
                new LogLine(
                                "warn",
                                Instant.now(),
                                loggerName,
                                LOG_CALLER,
                                "retrying of unary invoker failed")
                        .with("target", target())
                        .with("method", "/" + method.getFullMethodName())
                        .with("attempt", 0)
                        .with("error", describeError(e.getStatus()))
                        .toString());
    }

    /**
     * Formats a status for the log. As in etcd, a timeout while connecting includes the cause of
     * the connection failure.
     */
    private static String describeError(Status status) {
        Optional<String> cause = ConnectionHints.describeCause(status.getCause());
        boolean timedOutConnecting =
                status.getCode() == Status.Code.DEADLINE_EXCEEDED && cause.isPresent();
        return RpcException.formatStatus(status) + (timedOutConnecting ? ": " + cause.get() : "");
    }

    private String target() {
        String firstEndpoint = delegate.config().endpoints().getFirst();
        int schemeEnd = firstEndpoint.indexOf("://");
        return "etcd-endpoints://quorate/"
                + (schemeEnd < 0 ? firstEndpoint : firstEndpoint.substring(schemeEnd + 3));
    }

    /** Starts a server-streaming call, which is not retried. */
    public <ReqT, RespT> ResponseStream<RespT> stream(
            MethodDescriptor<ReqT, RespT> method, ReqT request, Duration timeout) {
        try {
            BidiStream<ReqT, RespT> stream = delegate.open(method, timeout);
            stream.send(request);
            stream.halfClose();
            return stream;
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw logAndConvertAuthFailure(e);
            throw new RpcException(e.getStatus());
        }
    }

    /** Returns the next response, or empty at the end of the stream. */
    public <RespT> Optional<RespT> next(ResponseStream<RespT> stream) {
        try {
            return stream.next();
        } catch (StatusRuntimeException e) {
            throw new RpcException(e.getStatus());
        }
    }

    /** Opens a bidirectional stream. */
    public <ReqT, RespT> BidiStream<ReqT, RespT> openStream(MethodDescriptor<ReqT, RespT> method) {
        try {
            return delegate.open(method, Duration.ZERO);
        } catch (StatusRuntimeException e) {
            if (isAuthenticationFailure(e)) throw logAndConvertAuthFailure(e);
            throw new RpcException(e.getStatus());
        }
    }

    @Override
    public void close() {
        hints.close();
        delegate.close();
    }
}
