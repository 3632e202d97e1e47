package io.quorate.etcdctl;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Attributes;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.client.Keys;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerConnection;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthenticateResponse;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.api.tls.CredentialsDirectory;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.api.tls.TrainingCertificates;
import io.quorate.cli.Program;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.CredentialFlags;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * The training run for etcdctl's AOT cache: runs common commands against an in-process fake server.
 * That server listens only on Unix domain sockets. {@code bin/record.sh} runs this class.
 */
public final class Warmup {
    private static final String HTTP1_NOT_FOUND =
            "HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 4\r\n\r\n404\n";

    private Warmup() {}

    /**
     * Runs the commands and fails if any of them does.
     *
     * @param args a directory that only this user can access, and that the caller deletes
     */
    public static void main(String[] args) throws IOException, GeneralSecurityException {
        Path directory = Path.of(args[0]);
        // Exercise the code that Main runs before each command.
        Main.setUpProcess();
        Program.rawArguments(args);
        Main.environment();
        CredentialFlags.findDefault(Map.of("HOME", text(directory)));
        // Only the outcome of the commands counts, not that of the fake server's threads.
        Thread.setDefaultUncaughtExceptionHandler(null);
        Path file = directory.resolve("plain");
        try (ServerSocketChannel listener = openListener(file)) {
            Thread.ofVirtual().start(() -> serve(listener, socket -> socket));
            Map<String, String> environment =
                    Map.of(Product.CURRENT.clientVariable("ENDPOINTS"), "unix://" + text(file));
            runCommand(environment, "put", "key", "value");
            runCommand(environment, "get", "key");
            runCommand(environment, "get", "key", "--prefix", "-w", "json");
            runCommand(environment, "get", "key", "-w", "fields");
            runCommand(environment, "del", "key");
            runCommand(environment, "txn");
            runCommand(environment, "lease", "grant", "60");
            runCommand(environment, "member", "list", "-w", "table");
            runCommand(environment, "endpoint", "status");
            runCommand(environment, "endpoint", "health");
            runCommand(environment, "--user", "name:password", "--keepalive-time=1m", "get", "key");
            runCommand(ExitException.INTERRUPTED, environment, "watch", "key");
            runCommand(environment, "snapshot", "save", text(directory.resolve("snapshot.db")));
            // For a key that does not exist, the command also asks the v2 API.
            runCommand(environment, "get", "missing");
            runOverTls(directory);
            dialTcp();
            runCommand(environment, "help");
            runCommand(environment, "put", "--help");
            runCommand(environment, "version");
        }
    }

    /** Loads the classes for TCP, by dialing a port that this process holds but does not serve. */
    private static void dialTcp() throws IOException {
        try (var holder = new Socket()) {
            holder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            var discard = OutputStream.nullOutputStream();
            var terminal = new Terminal(InputStream.nullInputStream(), discard, discard);
            for (String host : List.of("127.0.0.1", "http://127.0.0.1")) {
                String endpoints = "--endpoints=" + host + ":" + holder.getLocalPort();
                Main.run(
                        terminal,
                        Map.of(),
                        List.of(
                                endpoints,
                                "--dial-timeout=300ms",
                                "--command-timeout=300ms",
                                "get",
                                "key"));
            }
        }
    }

    /** Runs some commands over mutual TLS. */
    private static void runOverTls(Path directory) throws IOException, GeneralSecurityException {
        TrainingCertificates tls = TrainingCertificates.create(directory);
        TlsContexts contexts = new TlsContexts(tls.serverConfig(), TlsPolicy.DEFAULT);
        Path file = directory.resolve(TrainingCertificates.HOST);
        try (ServerSocketChannel listener = openListener(file)) {
            Thread.ofVirtual().start(() -> serve(listener, socket -> withTls(socket, contexts)));
            // The files make a credentials directory, whose endpoint the variable overrides.
            new CredentialsDirectory(directory).writeEndpoints(List.of("unused"));
            Map<String, String> environment =
                    Map.of(
                            Product.CURRENT.clientVariable("ENDPOINTS"),
                            "unixs://" + text(file),
                            Product.CURRENT.clientVariable("CREDENTIALS"),
                            text(directory));
            runCommand(environment, "put", "key", "value");
            runCommand(environment, "get", "key");
        }
    }

    private static Socket withTls(Socket plainSocket, TlsContexts contexts) throws IOException {
        SSLSocketFactory socketFactory = contexts.serverContext().getSocketFactory();
        SSLSocket socket = (SSLSocket) socketFactory.createSocket(plainSocket, null, true);
        SSLParameters parameters = contexts.serverParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        return socket;
    }

    private static ServerSocketChannel openListener(Path file) throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(file));
    }

    /** Returns a path as the byte string that a command gets. */
    private static String text(Path file) {
        return Latin1Strings.encodeUtf8(file.toString());
    }

    private static void runCommand(Map<String, String> environment, String... args) {
        runCommand(0, environment, args);
    }

    private static void runCommand(
            int expectedExitCode, Map<String, String> environment, String... args) {
        InputStream txnInput = new ByteArrayInputStream("\nput key value\n\n\n".getBytes());
        Terminal terminal = new Terminal(txnInput, OutputStream.nullOutputStream(), System.err);
        // The default timeouts are too short for a busy build machine.
        Map<String, String> variables = new HashMap<>(environment);
        variables.put(Product.CURRENT.clientVariable("DIAL_TIMEOUT"), "2m");
        variables.put(Product.CURRENT.clientVariable("COMMAND_TIMEOUT"), "2m");
        int exitCode = Main.run(terminal, variables, List.of(args));
        if (exitCode != expectedExitCode) {
            throw new IllegalStateException(
                    String.join(" ", args) + " exited with code " + exitCode);
        }
    }

    /** Optionally wraps an accepted socket in TLS. */
    private interface SocketWrapper {
        Socket wrap(Socket plainSocket) throws IOException;
    }

    private static void serve(ServerSocketChannel listener, SocketWrapper wrapper) {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());
        GrpcServer server =
                new GrpcServer(
                        fakeServices(),
                        GrpcServerSettings.DEFAULTS,
                        Executors.newVirtualThreadPerTaskExecutor(),
                        timer,
                        Deadline.getSystemTicker());
        try {
            while (true) {
                Socket socket = new ChannelSocket(listener.accept());
                Thread.ofVirtual().start(() -> serve(server, socket, wrapper));
            }
        } catch (IOException listenerClosed) {
            timer.shutdown();
        }
    }

    private static void serve(GrpcServer server, Socket plainSocket, SocketWrapper wrapper) {
        try (plainSocket;
                Socket socket = wrapper.wrap(plainSocket)) {
            OutputStream out = socket.getOutputStream();
            var in = new PushbackInputStream(socket.getInputStream());
            int firstByte = in.read();
            in.unread(firstByte);
            if (firstByte == 'G') {
                out.write(HTTP1_NOT_FOUND.getBytes(StandardCharsets.US_ASCII));
                in.transferTo(OutputStream.nullOutputStream());
                return;
            }
            ByteSink sink =
                    new ByteSink() {
                        @Override
                        public void write(byte[] bytes, int offset, int length) throws IOException {
                            out.write(bytes, offset, length);
                        }

                        @Override
                        public void close() {
                            // The client closes the connection.
                        }
                    };
            GrpcServerConnection connection = server.open(sink, Attributes.EMPTY);
            byte[] bytes = new byte[1 << 14];
            for (int bytesRead = in.read(bytes); bytesRead >= 0; bytesRead = in.read(bytes)) {
                if (!connection.receive(bytes, 0, bytesRead)) return;
                connection.readComplete();
            }
            connection.disconnected();
        } catch (IOException clientDisconnected) {
            return;
        }
    }

    private static List<ServerServiceDefinition> fakeServices() {
        var header = ResponseHeader.newBuilder().setClusterId(1).setMemberId(1).setRevision(1);
        var kv = KeyValue.newBuilder().setKey(Keys.of("key")).setValue(Keys.of("value"));
        var member = Member.newBuilder().setID(1).setName("m1");
        return List.of(
                watchWithOneEvent(kv.build()),
                answer(
                        AuthGrpc.getAuthenticateMethod(),
                        AuthenticateResponse.newBuilder().setToken("token").build()),
                answer(KVGrpc.getPutMethod(), PutResponse.newBuilder().setHeader(header).build()),
                answerWith(
                        KVGrpc.getRangeMethod(),
                        request -> {
                            var response = RangeResponse.newBuilder().setHeader(header);
                            if (request.getKey().equals(kv.getKey())) response.addKvs(kv);
                            return response.build();
                        }),
                answer(KVGrpc.getDeleteRangeMethod(), DeleteRangeResponse.getDefaultInstance()),
                answer(KVGrpc.getTxnMethod(), TxnResponse.getDefaultInstance()),
                answer(LeaseGrpc.getLeaseGrantMethod(), LeaseGrantResponse.getDefaultInstance()),
                answer(
                        ClusterGrpc.getMemberListMethod(),
                        MemberListResponse.newBuilder().addMembers(member).build()),
                answer(
                        MaintenanceGrpc.getStatusMethod(),
                        StatusResponse.newBuilder().setHeader(header).setDbSize(1).build()),
                answer(MaintenanceGrpc.getSnapshotMethod(), snapshot()),
                answer(MaintenanceGrpc.getAlarmMethod(), AlarmResponse.getDefaultInstance()));
    }

    /** Returns a snapshot without pages, which consists of the SHA-256 digest of no bytes. */
    private static SnapshotResponse snapshot() {
        String digest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        return SnapshotResponse.newBuilder().setBlob(ByteString.fromHex(digest)).build();
    }

    /** Returns a service that creates each watch, sends one event, and cancels the watch. */
    private static ServerServiceDefinition watchWithOneEvent(KeyValue kv) {
        ServerCalls.BidiStreamingMethod<WatchRequest, WatchResponse> handler =
                responses ->
                        new StreamObserver<>() {
                            @Override
                            public void onNext(WatchRequest request) {
                                if (!request.hasCreateRequest()) return;
                                var response =
                                        WatchResponse.newBuilder()
                                                .setWatchId(
                                                        request.getCreateRequest().getWatchId());
                                responses.onNext(response.clone().setCreated(true).build());
                                responses.onNext(
                                        response.clone()
                                                .addEvents(Event.newBuilder().setKv(kv))
                                                .build());
                                responses.onNext(
                                        response.setCanceled(true).setCompactRevision(1).build());
                            }

                            @Override
                            public void onError(Throwable cause) {}

                            @Override
                            public void onCompleted() {}
                        };
        return ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
                .addMethod(WatchGrpc.getWatchMethod(), ServerCalls.asyncBidiStreamingCall(handler))
                .build();
    }

    /** Returns a service with one method that always gives the same single response. */
    private static <Q, R> ServerServiceDefinition answer(
            MethodDescriptor<Q, R> method, R response) {
        return answerWith(method, _ -> response);
    }

    private static <Q, R> ServerServiceDefinition answerWith(
            MethodDescriptor<Q, R> method, Function<Q, R> responder) {
        ServerCalls.UnaryMethod<Q, R> handler =
                (request, observer) -> {
                    observer.onNext(responder.apply(request));
                    observer.onCompleted();
                };
        return ServerServiceDefinition.builder(requireNonNull(method.getServiceName()))
                .addMethod(method, ServerCalls.asyncUnaryCall(handler))
                .build();
    }
}
