package io.quorate.api.http.grpc.client;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerConnection;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.ManualScheduler;
import io.quorate.api.http.http2.ByteSink;

import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A client connection and a server connection joined by in-memory pipes. {@link #runUntilIdle}
 * transfers the bytes in chunks of random size and runs the tasks of both sides on the test thread,
 * until both are idle.
 */
public final class ConnectionPair {
    final ManualScheduler scheduler = new ManualScheduler();
    final GrpcServer server;
    final GrpcServerConnection serverConnection;
    final GrpcClientConnection clientConnection;
    final Pipe toServer = new Pipe();
    final Pipe toClient = new Pipe();
    final List<String> clientConnectionEvents = new ArrayList<>();

    /** Runs before the client gives a task to its executor or to its scheduler. */
    Runnable onClientTask = () -> {};

    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final Random random;

    ConnectionPair(
            long seed,
            GrpcServerSettings serverSettings,
            GrpcClientSettings clientSettings,
            ServerServiceDefinition... services) {
        random = new Random(seed);
        server =
                new GrpcServer(
                        List.of(services),
                        serverSettings,
                        tasks::add,
                        scheduler,
                        scheduler.ticker());
        serverConnection = server.open(toClient, Attributes.EMPTY);
        clientConnection =
                new GrpcClientConnection(
                        toServer,
                        clientSettings,
                        "test:1",
                        false,
                        this::executeClientTask,
                        new ClientScheduler(),
                        scheduler.ticker(),
                        new GrpcClientConnection.Listener() {
                            @Override
                            public void onEstablished() {
                                clientConnectionEvents.add("established");
                            }

                            @Override
                            public void onGoAway(String reason) {
                                clientConnectionEvents.add("goingAway");
                            }

                            @Override
                            public void onClosed(Status reason) {
                                clientConnectionEvents.add("closed " + reason.getCode());
                            }
                        });
    }

    private void executeClientTask(Runnable task) {
        onClientTask.run();
        tasks.add(task);
    }

    private final class ClientScheduler extends ScheduledThreadPoolExecutor {
        ClientScheduler() {
            super(0);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            onClientTask.run();
            return scheduler.schedule(task, delay, unit);
        }
    }

    /** The bytes that one side has written and the other has not read yet. */
    public static final class Pipe implements ByteSink {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int writeCount;
        boolean closed;

        /** Runs before each write, and may throw. */
        Runnable onWrite = () -> {};

        @Override
        public void write(byte[] source, int offset, int length) {
            onWrite.run();
            writeCount++;
            bytes.write(source, offset, length);
        }

        @Override
        public void close() {
            closed = true;
        }

        byte[] take() {
            byte[] content = bytes.toByteArray();
            bytes.reset();
            return content;
        }
    }

    void runUntilIdle() {
        while (true) {
            byte[] clientBytes = toServer.take();
            byte[] serverBytes = toClient.take();
            if (clientBytes.length == 0 && serverBytes.length == 0 && tasks.isEmpty()) {
                return;
            }
            for (int position = 0; position < clientBytes.length; ) {
                int count = Math.min(clientBytes.length - position, 1 + random.nextInt(5_000));
                serverConnection.receive(clientBytes, position, count);
                position += count;
            }
            serverConnection.readComplete();
            for (int position = 0; position < serverBytes.length; ) {
                int count = Math.min(serverBytes.length - position, 1 + random.nextInt(5_000));
                clientConnection.receive(serverBytes, position, count);
                position += count;
            }
            clientConnection.readComplete();
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        }
    }

    void advanceTime(long amount, TimeUnit unit) {
        scheduler.advanceTime(amount, unit);
        runUntilIdle();
    }

    RecordingCall startCall(
            MethodDescriptor<byte[], byte[]> method, CallOptions options, Metadata metadata) {
        return new RecordingCall(clientConnection.newCall(method, options), metadata);
    }

    RecordingCall startCall(MethodDescriptor<byte[], byte[]> method) {
        return startCall(method, CallOptions.DEFAULT, new Metadata());
    }

    /** A client call that records its listener callbacks. */
    public static final class RecordingCall extends ClientCall.Listener<byte[]> {
        final ClientCall<byte[], byte[]> call;
        final List<byte[]> messages = new ArrayList<>();
        Metadata headers;
        Metadata trailers;
        public Status status;
        int readyCount;

        public RecordingCall(ClientCall<byte[], byte[]> call, Metadata metadata) {
            this.call = call;
            call.start(this, metadata);
        }

        public RecordingCall sendUnaryRequest(byte[] request) {
            call.request(2);
            call.sendMessage(request);
            call.halfClose();
            return this;
        }

        @Override
        public void onHeaders(Metadata metadata) {
            headers = metadata;
        }

        @Override
        public void onMessage(byte[] message) {
            messages.add(message);
        }

        @Override
        public void onClose(Status finalStatus, Metadata metadata) {
            if (status != null) {
                throw new AssertionError("closed twice: " + status + ", " + finalStatus);
            }
            status = finalStatus;
            trailers = metadata;
        }

        @Override
        public void onReady() {
            readyCount++;
        }
    }
}
