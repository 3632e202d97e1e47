package io.quorate.engine.service.host;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.Page;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;
import io.quorate.spi.service.WatchEvent;
import io.quorate.spi.service.WatchListener;

import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.HeaderParam;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.core.Response;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** A plugin that runs the command in its request, so that tests can make it misbehave. */
public final class ProbePlugin implements ServiceProvider {
    static final MethodDescriptor<String, String> RUN =
            method("Run", MethodDescriptor.MethodType.UNARY);
    static final MethodDescriptor<String, String> STREAM =
            method("Stream", MethodDescriptor.MethodType.SERVER_STREAMING);
    static final MethodDescriptor<String, String> CHAT =
            method("Chat", MethodDescriptor.MethodType.BIDI_STREAMING);

    static final AtomicInteger INSTANCES = new AtomicInteger();
    static final Semaphore CANCELLATIONS = new Semaphore(0);
    static volatile Store keptStore;

    private static MethodDescriptor<String, String> method(
            String name, MethodDescriptor.MethodType type) {
        var text =
                new MethodDescriptor.Marshaller<String>() {
                    @Override
                    public InputStream stream(String value) {
                        return new ByteArrayInputStream(bytes(value));
                    }

                    @Override
                    public String parse(InputStream stream) {
                        try {
                            return text(stream.readAllBytes());
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    }
                };
        return MethodDescriptor.newBuilder(text, text)
                .setFullMethodName("test.Probe/" + name)
                .setType(type)
                .build();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Override
    public String name() {
        return "probe";
    }

    @Override
    public String description() {
        return "runs test commands";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public ServiceSet open(Settings settings) {
        return new ServiceSet(List.of(Service.class), List.of(Resource.class), List.of());
    }

    private static String run(Store store, String command) {
        String[] words = command.split(" ", 3);
        return switch (words[0]) {
            case "user" -> store.user();
            case "echo" -> words[1];
            case "get" -> store.get(words[1]).map(entry -> text(entry.value())).orElse("none");
            case "put" ->
                    Boolean.toString(store.put(words[1], bytes(words[2]), Store.NO_LEASE) > 0);
            case "create" ->
                    Boolean.toString(
                            store.compareAndPut(words[1], 0, bytes(words[2]), Store.NO_LEASE));
            case "list" -> list(store, words[1], Integer.parseInt(words[2]));
            case "lease" -> useLease(store, words[1]);
            case "generate" -> "x".repeat(Integer.parseInt(words[1]));
            case "kept" -> Boolean.toString(keptStore.get(words[1]).isPresent());
            case "deadline" -> Boolean.toString(Context.current().getDeadline() != null);
            case "reject" -> throw new StoreException(StoreException.Code.NOT_FOUND, words[1]);
            case "throw" -> throw new IllegalStateException("secret");
            case "error" -> throw new NoClassDefFoundError("secret");
            case "hang" -> hang();
            default -> throw new IllegalArgumentException(command);
        };
    }

    private static String list(Store store, String prefix, int limit) {
        List<String> keys = new ArrayList<>();
        Page page;
        do {
            page = store.list(prefix, keys.isEmpty() ? "" : keys.getLast(), limit);
            page.entries().forEach(entry -> keys.add(entry.key()));
        } while (page.more());
        return String.join(",", keys);
    }

    private static String useLease(Store store, String key) {
        long lease = store.grantLease(600);
        store.put(key, new byte[0], lease);
        return List.of(
                        store.renewLease(lease),
                        store.revokeLease(lease),
                        store.delete(key),
                        store.renewLease(lease),
                        store.revokeLease(lease))
                .toString();
    }

    private static String hang() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return "late";
    }

    /** The gRPC side. */
    public static final class Service implements BindableService {
        private final Store store;

        @Inject
        public Service(Store store) {
            this.store = store;
            INSTANCES.incrementAndGet();
        }

        @Override
        public ServerServiceDefinition bindService() {
            return ServerServiceDefinition.builder("test.Probe")
                    .addMethod(RUN, ServerCalls.asyncUnaryCall(this::unary))
                    .addMethod(STREAM, ServerCalls.asyncServerStreamingCall(this::stream))
                    .addMethod(CHAT, ServerCalls.asyncBidiStreamingCall(this::chat))
                    .build();
        }

        private void unary(String command, StreamObserver<String> responses) {
            if (command.equals("silent")) return;
            Runnable respond =
                    () -> {
                        responses.onNext(run(store, command.replaceFirst("^async ", "")));
                        responses.onCompleted();
                    };
            if (command.startsWith("async ")) Thread.startVirtualThread(respond);
            else respond.run();
        }

        private void stream(String command, StreamObserver<String> responses) {
            String[] words = command.split(" ");
            var call = (ServerCallStreamObserver<String>) responses;
            if (words[0].equals("flood")) {
                while (!call.isCancelled()) responses.onNext("x".repeat(100_000));
                return;
            }
            call.setOnCancelHandler(CANCELLATIONS::release);
            keptStore = store;
            store.watch(
                    words[1],
                    Long.parseLong(words[2]),
                    new WatchListener() {
                        @Override
                        public void onEvents(List<WatchEvent> events) {
                            for (WatchEvent event : events) {
                                responses.onNext(run(store, text(event.entry().value())));
                            }
                        }

                        @Override
                        public void onError(StoreException error) {
                            responses.onError(error);
                        }
                    });
            responses.onNext("watching");
        }

        private StreamObserver<String> chat(StreamObserver<String> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(String command) {
                    responses.onNext(run(store, command));
                }

                @Override
                public void onError(Throwable cause) {}

                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }
    }

    /** The REST side. */
    @Path("run")
    public static final class Resource {
        private final Store store;

        @Inject
        public Resource(Store store) {
            this.store = store;
            INSTANCES.incrementAndGet();
        }

        @GET
        public Response largeHeader() {
            return Response.ok("large").header("large", "x".repeat(5000)).build();
        }

        @POST
        public String post(@HeaderParam("authorization") String token, String command) {
            return token == null ? run(store, command) : "the plugin sees the token";
        }
    }
}
