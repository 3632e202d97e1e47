package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.grpc.server.InProcessServer;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.AuthenticateResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A minimal fake cluster on grpc-java's server. The members share one history and support fault
 * injection.
 */
public final class FakeCluster implements AutoCloseable {
    static final Metadata.Key<String> TOKEN_KEY =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    static final Status NO_LEADER = Status.UNAVAILABLE.withDescription("etcdserver: no leader");

    static final Metadata.Key<String> HAS_LEADER_KEY =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Element {@code i} holds the events of revision {@code i + 1}. Revision 1 is the empty store.
     */
    private final List<List<Event>> history = new ArrayList<>(List.of(List.of()));

    private final List<FakeWatch> watches = new ArrayList<>();
    private long compactRevision;

    /** How many revisions a member is behind when it creates a watch. */
    volatile long watchLag;

    /** If set, the next watch is rejected with this cancel reason. */
    final AtomicReference<String> nextCancelReason = new AtomicReference<>();

    /** The TTL in keep-alive responses, in seconds. */
    volatile long ttlSeconds = 2;

    final Map<Long, AtomicInteger> renewalCountsByLease = new HashMap<>();
    final AtomicReference<Optional<String>> requiredToken = new AtomicReference<>(Optional.empty());
    final AtomicInteger authenticateCount = new AtomicInteger();
    final List<Metadata> receivedMetadata = new ArrayList<>();
    private final List<Server> servers = new ArrayList<>();

    private final Map<String, InProcessChannel> channelsByEndpoint = new HashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    /** How {@link #connect} reaches a member. */
    Transport transport = Transport.SOCKET;

    enum Transport {
        SOCKET,
        IN_PROCESS
    }

    Client connect(ClientConfig config) {
        return transport == Transport.SOCKET
                ? Client.connect(config)
                : Clients.over(
                        new RpcClient(
                                config, channelsByEndpoint.get(config.endpoints().getFirst())));
    }

    /** A member that listens on its own port, and also serves in-process clients. */
    public final class FakeMember {
        final AtomicInteger putCount = new AtomicInteger();
        final AtomicInteger rangeCount = new AtomicInteger();

        /** If present, runs instead of the put. */
        volatile Optional<Consumer<StreamObserver<PutResponse>>> putFault = Optional.empty();

        volatile Optional<Status> rangeFault = Optional.empty();

        /** The error for requests that require a leader, or null; see {@link #reject}. */
        private volatile Status rejection;

        private final Set<ServerCall<?, ?>> callsRequiringLeader = ConcurrentHashMap.newKeySet();
        private final Server server;

        public FakeMember(NettyServerBuilder builder) throws IOException {
            List<ServerServiceDefinition> services =
                    Stream.<BindableService>of(
                                    new KvService(this),
                                    new WatchService(this),
                                    new LeaseService(),
                                    new AuthService())
                            .map(service ->
                                    ServerInterceptors.intercept(
                                            service,
                                            new AuthInterceptor(),
                                            new LeaderInterceptor(this)))
                            .toList();
            server = builder.addServices(services).build().start();
            servers.add(server);
            var grpc =
                    new GrpcServer(
                            services,
                            GrpcServerSettings.DEFAULTS,
                            Thread::startVirtualThread,
                            timer,
                            Deadline.getSystemTicker());
            var local =
                    new InProcessServer(
                            grpc, (request, headers) -> request instanceof RangeRequest);
            channelsByEndpoint.put(
                    endpoint(),
                    new InProcessChannel(() -> Optional.of(local), () -> false, Optional::empty));
        }

        /** Ends and rejects the RPCs that require a leader, like a member that is cut off. */
        void reject(Status error) {
            rejection = error;
            callsRequiringLeader.forEach(call -> call.close(error, new Metadata()));
        }

        void stopRejecting() {
            rejection = null;
        }

        public int port() {
            return server.getPort();
        }

        String endpoint() {
            return "http://127.0.0.1:" + port();
        }
    }

    public static NettyServerBuilder serverBuilderOnEphemeralPort() {
        return NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    /** Returns a configuration whose connect timeout does not expire on a slow machine. */
    static ClientConfig configFor(String... endpoints) {
        return ClientConfig.builder()
                .endpoints(endpoints)
                .connectTimeout(Duration.ofMinutes(1))
                .build();
    }

    FakeMember startMember() throws IOException {
        return new FakeMember(serverBuilderOnEphemeralPort());
    }

    void createLease(long id) {
        synchronized (renewalCountsByLease) {
            renewalCountsByLease.put(id, new AtomicInteger());
        }
    }

    // ---- History

    public synchronized long revision() {
        return history.size();
    }

    /** Puts all keys in one new revision and notifies the watches. */
    synchronized long put(String value, String... keys) {
        List<Event> events = new ArrayList<>();
        long revision = history.size() + 1L;
        for (String key : keys) {
            events.add(
                    Event.newBuilder()
                            .setKv(
                                    KeyValue.newBuilder()
                                            .setKey(Keys.of(key))
                                            .setValue(Keys.of(value))
                                            .setModRevision(revision))
                            .build());
        }
        history.add(events);
        watches.removeIf(watch -> watch.member.rejection != null || !watch.send(revision, events));
        return revision;
    }

    synchronized void compact(long revision) {
        compactRevision = revision;
    }

    synchronized int openWatchCount() {
        return watches.size();
    }

    private synchronized Optional<KeyValue> latestKeyValue(ByteString key) {
        for (List<Event> events : history.reversed()) {
            for (Event event : events) {
                if (event.getKv().getKey().equals(key)) {
                    return Optional.of(event.getKv());
                }
            }
        }
        return Optional.empty();
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder().setClusterId(1).setRevision(revision()).build();
    }

    private synchronized void watch(
            FakeMember member,
            WatchCreateRequest request,
            ServerCallStreamObserver<WatchResponse> responseObserver) {
        long startRevision =
                request.getStartRevision() == 0 ? revision() + 1 : request.getStartRevision();
        var header = header().toBuilder().setRevision(revision() - watchLag);
        responseObserver.onNext(
                WatchResponse.newBuilder().setHeader(header).setCreated(true).build());
        if (startRevision < compactRevision) {
            responseObserver.onNext(
                    WatchResponse.newBuilder()
                            .setCanceled(true)
                            .setCompactRevision(compactRevision)
                            .build());
            return;
        }
        FakeWatch watch = new FakeWatch(member, request, responseObserver);
        for (long revision = startRevision; revision <= history.size(); revision++) {
            watch.send(revision, history.get((int) revision - 1));
        }
        watches.add(watch);
    }

    private final class FakeWatch {
        private final FakeMember member;
        private final WatchCreateRequest request;
        private final ServerCallStreamObserver<WatchResponse> responseObserver;

        FakeWatch(
                FakeMember member,
                WatchCreateRequest request,
                ServerCallStreamObserver<WatchResponse> responseObserver) {
            this.member = member;
            this.request = request;
            this.responseObserver = responseObserver;
        }

        /** Sends the events of a revision. Returns false if the client has cancelled the stream. */
        boolean send(long revision, List<Event> events) {
            if (responseObserver.isCancelled()) {
                return false;
            }
            if (revision < request.getStartRevision() || events.isEmpty()) {
                return true;
            }
            if (!request.getFragment()) {
                responseObserver.onNext(
                        WatchResponse.newBuilder()
                                .setHeader(header())
                                .addAllEvents(events)
                                .build());
                return true;
            }
            for (int i = 0; i < events.size(); i++) {
                responseObserver.onNext(
                        WatchResponse.newBuilder()
                                .setHeader(header())
                                .addEvents(events.get(i))
                                .setFragment(i < events.size() - 1)
                                .build());
            }
            return true;
        }
    }

    // ---- Services

    private final class KvService extends KVGrpc.KVImplBase {
        private final FakeMember member;

        KvService(FakeMember member) {
            this.member = member;
        }

        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> responseObserver) {
            member.putCount.incrementAndGet();
            var fault = member.putFault;
            if (fault.isPresent()) {
                fault.get().accept(responseObserver);
                return;
            }
            FakeCluster.this.put(
                    request.getValue().toStringUtf8(), request.getKey().toStringUtf8());
            responseObserver.onNext(PutResponse.newBuilder().setHeader(header()).build());
            responseObserver.onCompleted();
        }

        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> responseObserver) {
            member.rangeCount.incrementAndGet();
            var fault = member.rangeFault;
            if (fault.isPresent()) {
                responseObserver.onError(fault.get().asRuntimeException());
                return;
            }
            RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header());
            latestKeyValue(request.getKey()).ifPresent(response::addKvs);
            responseObserver.onNext(response.setCount(response.getKvsCount()).build());
            responseObserver.onCompleted();
        }
    }

    private final class WatchService extends WatchGrpc.WatchImplBase {
        private final FakeMember member;

        WatchService(FakeMember member) {
            this.member = member;
        }

        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responseObserver) {
            var call = (ServerCallStreamObserver<WatchResponse>) responseObserver;
            // Without a cancel handler, grpc-java throws once the client has disconnected.
            call.setOnCancelHandler(() -> {});
            return new RequestObserver<>() {
                @Override
                public void onNext(WatchRequest request) {
                    String reason = nextCancelReason.getAndSet(null);
                    if (reason != null) {
                        call.onNext(
                                WatchResponse.newBuilder()
                                        .setCreated(true)
                                        .setCanceled(true)
                                        .setCancelReason(reason)
                                        .build());
                    } else if (request.hasCreateRequest()) {
                        FakeCluster.this.watch(member, request.getCreateRequest(), call);
                    } else if (request.hasProgressRequest()) {
                        synchronized (FakeCluster.this) {
                            call.onNext(
                                    WatchResponse.newBuilder()
                                            .setWatchId(-1)
                                            .setHeader(header())
                                            .build());
                        }
                    }
                }
            };
        }
    }

    private final class LeaseService extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(
                LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> responseObserver) {
            synchronized (renewalCountsByLease) {
                long id = renewalCountsByLease.size() + 100L;
                renewalCountsByLease.put(id, new AtomicInteger());
                responseObserver.onNext(
                        LeaseGrantResponse.newBuilder().setID(id).setTTL(request.getTTL()).build());
            }
            responseObserver.onCompleted();
        }

        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
                StreamObserver<LeaseKeepAliveResponse> responseObserver) {
            ((ServerCallStreamObserver<LeaseKeepAliveResponse>) responseObserver)
                    .setOnCancelHandler(() -> {});
            return new RequestObserver<>() {
                @Override
                public void onNext(LeaseKeepAliveRequest request) {
                    AtomicInteger count;
                    synchronized (renewalCountsByLease) {
                        count = renewalCountsByLease.get(request.getID());
                    }
                    if (count != null) {
                        count.incrementAndGet();
                    }
                    responseObserver.onNext(
                            LeaseKeepAliveResponse.newBuilder()
                                    .setID(request.getID())
                                    .setTTL(count == null ? 0 : ttlSeconds)
                                    .build());
                }
            };
        }
    }

    private final class AuthService extends AuthGrpc.AuthImplBase {
        @Override
        public void authenticate(
                AuthenticateRequest request,
                StreamObserver<AuthenticateResponse> responseObserver) {
            int loginCount = authenticateCount.incrementAndGet();
            if (requiredToken.get().isEmpty()) {
                responseObserver.onError(
                        Status.FAILED_PRECONDITION
                                .withDescription("etcdserver: authentication is not enabled")
                                .asRuntimeException());
                return;
            }
            if (!request.getPassword().equals("secret")) {
                responseObserver.onError(
                        Status.INVALID_ARGUMENT
                                .withDescription(
                                        "etcdserver: authentication failed, invalid user ID or"
                                                + " password")
                                .asRuntimeException());
                return;
            }
            String token = "token-" + loginCount;
            requiredToken.set(Optional.of(token));
            responseObserver.onNext(AuthenticateResponse.newBuilder().setToken(token).build());
            responseObserver.onCompleted();
        }
    }

    private record LeaderInterceptor(FakeMember member) implements ServerInterceptor {
        @Override
        public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
                ServerCall<ReqT, RespT> call,
                Metadata headers,
                ServerCallHandler<ReqT, RespT> next) {
            if (headers.containsKey(HAS_LEADER_KEY)) {
                if (member.rejection != null) {
                    call.close(member.rejection, new Metadata());
                    return new ServerCall.Listener<>() {};
                }
                if (!call.getMethodDescriptor().getType().serverSendsOneMessage()) {
                    member.callsRequiringLeader.add(call);
                }
            }
            return next.startCall(call, headers);
        }
    }

    /** Records the request metadata and enforces the auth token, if one is required. */
    private final class AuthInterceptor implements ServerInterceptor {
        @Override
        public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
                ServerCall<ReqT, RespT> call,
                Metadata headers,
                ServerCallHandler<ReqT, RespT> next) {
            synchronized (receivedMetadata) {
                receivedMetadata.add(headers);
            }
            boolean isAuthRpc = call.getMethodDescriptor().getServiceName().endsWith("Auth");
            Optional<String> expectedToken = requiredToken.get();
            if (!isAuthRpc
                    && expectedToken.isPresent()
                    && !expectedToken.get().equals(headers.get(TOKEN_KEY))) {
                call.close(
                        Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token"),
                        new Metadata());
                return new ServerCall.Listener<>() {};
            }
            return Contexts.interceptCall(Context.current(), call, headers, next);
        }
    }

    private abstract static class RequestObserver<T> implements StreamObserver<T> {
        @Override
        public void onError(Throwable t) {
            // The client has disconnected; the response observer reports the cancellation.
        }

        @Override
        public void onCompleted() {
            // Responses continue after the client half-closes.
        }
    }

    @Override
    public void close() {
        servers.forEach(Server::shutdownNow);
        timer.shutdownNow();
    }
}
