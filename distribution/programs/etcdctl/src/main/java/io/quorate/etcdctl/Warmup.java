package io.quorate.etcdctl;

import io.grpc.Attributes;
import io.grpc.Deadline;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerConnection;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.TrafficListener;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.cli.Program;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.ClientThreads;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * The training run for etcdctl's AOT cache: runs common commands against an in-process fake server.
 * {@code QUORATE_AOT=record bin/etcdctl} starts it.
 */
public final class Warmup {
    private static final int ROUNDS = 30;
    private static final int TLS_ROUNDS = 5;

    private Warmup() {}

    /** Runs the commands and fails if any of them does. */
    public static void main(String[] args) throws IOException, GeneralSecurityException {
        // Exercise the code that Main runs before each command.
        Program.rawArguments(args);
        Main.environment();
        try (ServerSocket listener = openListener()) {
            Thread.ofVirtual().start(() -> serve(listener, socket -> socket));
            Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", address(listener));
            for (int round = 0; round < ROUNDS; round++) {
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
            }
            runOverTls();
            runCommand(environment, "help");
            runCommand(environment, "put", "--help");
            runCommand(environment, "version");
            ClientThreads.awaitTermination();
        }
    }

    /** Runs some commands over TLS with a temporary self-signed certificate. */
    private static void runOverTls() throws IOException, GeneralSecurityException {
        Path directory = Files.createTempDirectory("etcdctl-warmup");
        SelfSignedCertificates.CertificateFiles certificateFiles =
                WarmupCertificate.create(directory);
        TlsContexts contexts =
                new TlsContexts(TlsConfig.forSelfSigned(certificateFiles), TlsPolicy.DEFAULT);
        try (ServerSocket listener = openListener()) {
            Thread.ofVirtual().start(() -> serve(listener, socket -> withTls(socket, contexts)));
            Map<String, String> environment =
                    Map.of(
                            "ETCDCTL_ENDPOINTS",
                            "https://" + address(listener),
                            "ETCDCTL_CACERT",
                            certificateFiles.certificate().toString());
            for (int round = 0; round < TLS_ROUNDS; round++) {
                runCommand(environment, "put", "key", "value");
                runCommand(environment, "get", "key");
            }
        } finally {
            Files.delete(certificateFiles.certificate());
            Files.delete(certificateFiles.key());
            Files.delete(directory);
        }
    }

    private static Socket withTls(Socket plainSocket, TlsContexts contexts) throws IOException {
        SSLSocketFactory socketFactory = contexts.newServerContext().getSocketFactory();
        SSLSocket socket = (SSLSocket) socketFactory.createSocket(plainSocket, null, true);
        SSLParameters parameters = contexts.serverParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        return socket;
    }

    private static ServerSocket openListener() throws IOException {
        return new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    }

    private static String address(ServerSocket listener) {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    private static void runCommand(Map<String, String> environment, String... args) {
        InputStream txnInput = new ByteArrayInputStream("\nput key value\n\n\n".getBytes());
        Terminal terminal = new Terminal(txnInput, OutputStream.nullOutputStream(), System.err);
        int exitCode = Main.run(terminal, environment, List.of(args));
        if (exitCode != 0) {
            throw new IllegalStateException(
                    String.join(" ", args) + " exited with code " + exitCode);
        }
    }

    /** Optionally wraps an accepted socket in TLS. */
    private interface SocketWrapper {
        Socket wrap(Socket plainSocket) throws IOException;
    }

    private static void serve(ServerSocket listener, SocketWrapper wrapper) {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());
        GrpcServer server =
                new GrpcServer(
                        List.of(
                                new FakeKv().bindService(),
                                new FakeLease().bindService(),
                                new FakeCluster().bindService(),
                                new FakeMaintenance().bindService()),
                        GrpcServerSettings.DEFAULTS,
                        Executors.newVirtualThreadPerTaskExecutor(),
                        timer,
                        Deadline.getSystemTicker(),
                        TrafficListener.NONE);
        try {
            while (true) {
                Socket socket = listener.accept();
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
            InputStream in = socket.getInputStream();
            for (int bytesRead = in.read(bytes); bytesRead >= 0; bytesRead = in.read(bytes)) {
                if (!connection.receive(bytes, 0, bytesRead)) return;
                connection.readComplete();
            }
            connection.disconnected();
        } catch (IOException clientDisconnected) {
            return;
        }
    }

    private static ResponseHeader header() {
        return ResponseHeader.newBuilder()
                .setClusterId(1)
                .setMemberId(1)
                .setRevision(1)
                .setRaftTerm(1)
                .build();
    }

    private static <T> void respond(StreamObserver<T> observer, T response) {
        observer.onNext(response);
        observer.onCompleted();
    }

    private static final class FakeKv extends KVGrpc.KVImplBase {
        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> observer) {
            respond(observer, PutResponse.newBuilder().setHeader(header()).build());
        }

        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
            KeyValue kv =
                    KeyValue.newBuilder()
                            .setKey(request.getKey())
                            .setValue(request.getKey())
                            .setVersion(1)
                            .build();
            respond(
                    observer,
                    RangeResponse.newBuilder().setHeader(header()).addKvs(kv).setCount(1).build());
        }

        @Override
        public void deleteRange(
                DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
            respond(observer, DeleteRangeResponse.newBuilder().setHeader(header()).build());
        }

        @Override
        public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
            respond(observer, TxnResponse.newBuilder().setHeader(header()).build());
        }
    }

    private static final class FakeLease extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(
                LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
            respond(
                    observer,
                    LeaseGrantResponse.newBuilder()
                            .setHeader(header())
                            .setID(1)
                            .setTTL(request.getTTL())
                            .build());
        }
    }

    private static final class FakeCluster extends ClusterGrpc.ClusterImplBase {
        @Override
        public void memberList(
                MemberListRequest request, StreamObserver<MemberListResponse> observer) {
            respond(
                    observer,
                    MemberListResponse.newBuilder()
                            .setHeader(header())
                            .addMembers(Member.newBuilder().setID(1).setName("m1"))
                            .build());
        }
    }

    private static final class FakeMaintenance extends MaintenanceGrpc.MaintenanceImplBase {
        @Override
        public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
            respond(observer, StatusResponse.newBuilder().setHeader(header()).setDbSize(1).build());
        }

        @Override
        public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> observer) {
            respond(observer, AlarmResponse.newBuilder().setHeader(header()).build());
        }
    }
}
