package io.quorate.benchmarks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * What a cluster in use is asked: puts at a steady pace, a linearizable read between two of them,
 * and watches that share the keys among them, all spread over the members.
 *
 * <p>The loop is open: a latency begins when its call was due, that of an event when its put was. A
 * call that fails is made again at the next member, and its latency goes on.
 */
final class SteadyLoad implements AutoCloseable {
    private static final int WATCHES = 100;
    private static final int UNDER_WAY_MAX = 2_000;
    private static final int GRACE_SECONDS = 60;
    private static final Executor LATER =
            CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS);

    final Timeline puts;
    final Timeline reads;
    final Timeline events;

    private final Setup setup;
    private final List<Integer> ports;
    private final AtomicReferenceArray<Connections> members;
    private final Semaphore room = new Semaphore(UNDER_WAY_MAX);
    private final AtomicLong repeated = new AtomicLong();
    private final Thread sender;
    private volatile boolean ending;
    private volatile boolean closed;

    /**
     * Begins to call.
     *
     * @param beginNanos the beginning of the timelines, by {@link System#nanoTime()}
     */
    SteadyLoad(Setup setup, List<Integer> ports, long beginNanos) throws IOException {
        this.setup = setup;
        this.ports = ports;
        puts = new Timeline(beginNanos);
        reads = new Timeline(beginNanos);
        events = new Timeline(beginNanos);
        members = new AtomicReferenceArray<>(ports.size());
        for (int member = 0; member < ports.size(); member++) connect(member);
        sender = Thread.ofPlatform().daemon().name("open-loop").start(this::sendWhatIsDue);
    }

    /** Connects to a member, also after its restart, and makes its share of the watches. */
    void connect(int member) throws IOException {
        Connections connection = new Connections(ports.get(member), 1);
        StreamCall stream =
                new StreamCall(
                        connection.of(0),
                        Connections.stream(WatchGrpc.getWatchMethod().getFullMethodName()),
                        this::changed,
                        new CompletableFuture<>());
        for (long watch = member; watch < WATCHES; watch += ports.size()) {
            WatchCreateRequest.Builder range =
                    WatchCreateRequest.newBuilder()
                            .setKey(setup.key(watch * setup.keys() / WATCHES))
                            .setRangeEnd(setup.key((watch + 1) * setup.keys() / WATCHES));
            stream.send(WatchRequest.newBuilder().setCreateRequest(range).build().toByteArray());
        }
        Connections before = members.getAndSet(member, connection);
        if (before != null) before.close();
    }

    private void sendWhatIsDue() {
        Pace pace = new Pace(2.0 * setup.rate(), System.nanoTime());
        SplittableRandom random = new SplittableRandom(1);
        for (long call = 0; !ending; call++) {
            long due = pace.dueNanos(call);
            ByteString key = setup.key(random.nextInt(setup.keys()));
            Call next =
                    call % 2 == 0
                            ? new Call(Calls.PUT, put(key, due), due, puts)
                            : new Call(
                                    Calls.RANGE,
                                    RangeRequest.newBuilder().setKey(key).build().toByteArray(),
                                    due,
                                    reads);
            Pause.until(due);
            room.acquireUninterruptibly();
            send(next, random.nextInt(ports.size()));
        }
    }

    private record Call(
            MethodDescriptor<byte[], byte[]> method,
            byte[] request,
            long dueNanos,
            Timeline timeline) {}

    /** The value begins with the time at which the put is due. */
    private byte[] put(ByteString key, long dueNanos) {
        byte[] value = new byte[Math.max(Long.BYTES, setup.valueBytes())];
        new SplittableRandom(dueNanos).nextBytes(value);
        ByteBuffer.wrap(value).putLong(dueNanos);
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(value))
                .build()
                .toByteArray();
    }

    private void send(Call call, int member) {
        Calls.send(members.get(member).of(0), call.method, call.request)
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        call.timeline.record(call.dueNanos, System.nanoTime());
                        room.release();
                    } else if (!closed) {
                        repeated.incrementAndGet();
                        LATER.execute(() -> send(call, (member + 1) % ports.size()));
                    }
                });
    }

    private void changed(byte[] answer) {
        long now = System.nanoTime();
        try {
            for (Event event : WatchResponse.parseFrom(answer).getEventsList()) {
                events.record(event.getKv().getValue().asReadOnlyByteBuffer().getLong(), now);
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    /** How often a call failed and was made again. */
    long repeated() {
        return repeated.get();
    }

    /** Makes no more calls, and waits for the answers to those under way. */
    void end() throws IOException {
        ending = true;
        try {
            sender.join(TimeUnit.SECONDS.toMillis(GRACE_SECONDS));
            if (!room.tryAcquire(UNDER_WAY_MAX, GRACE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("calls have no answer after " + GRACE_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        ending = true;
        closed = true;
        for (int member = 0; member < members.length(); member++) members.get(member).close();
    }
}
