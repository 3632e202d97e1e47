package io.quorate.benchmarks.workload;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.PutResponse;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Wraps a workload of puts and records when revisions were acknowledged. It samples one response
 * per millisecond, which is the resolution of its results. Thread-safe.
 */
public final class AcknowledgementLog implements Workload {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private record Sample(long nanos, long revision) {}

    private final Workload puts;
    private final List<Sample> samples = new ArrayList<>();
    private volatile long nextSampleNanos = System.nanoTime();

    public AcknowledgementLog(Workload puts) {
        this.puts = puts;
    }

    @Override
    public RequestSource newRequestSource(int client) {
        RequestSource source = puts.newRequestSource(client);
        return new RequestSource() {
            @Override
            public byte[] next() {
                return source.next();
            }

            @Override
            public MethodDescriptor<byte[], byte[]> method() {
                return source.method();
            }

            @Override
            public void onResponse(byte[] response) {
                long now = System.nanoTime();
                if (now - nextSampleNanos >= 0) add(now, revisionOf(response));
            }
        };
    }

    private static long revisionOf(byte[] response) {
        try {
            return PutResponse.parseFrom(response).getHeader().getRevision();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    synchronized void add(long nanos, long revision) {
        nextSampleNanos = nanos + INTERVAL_NANOS;
        samples.add(new Sample(nanos, revision));
    }

    /**
     * Returns the nanoseconds from the first acknowledgement of a revision above this one to the
     * last acknowledgement, or 0 if there was none above it.
     */
    public synchronized long nanosAfter(long revision) {
        return samples.stream()
                .filter(sample -> sample.revision() > revision)
                .findFirst()
                .map(first -> samples.getLast().nanos() - first.nanos())
                .orElse(0L);
    }
}
