package io.quorate.engine.service.v3.service;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.v3.response.Encoding;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

class ReadMetricsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final MetricRegistry registry = new MetricRegistry();
    private final ReadMetrics metrics =
            new ReadMetrics(Configuration.DEFAULT, registry, nanos::get);

    @Test
    void durationsIncludeLoadingButNotWaitingForTheClient() throws IOException {
        try (StreamedResponse response = range(1, () -> elapse(2))) {
            while (response.read() >= 0) elapse(60);
        }
        assertSample("etcd_server_range_duration_seconds_sum{success=\"true\"} 4");
        assertSample("etcd_server_request_duration_seconds_sum{success=\"true\",type=\"Range\"} 5");
        assertSample("etcd_server_slow_apply_total 1");
    }

    @Test
    void abandonedResponseIsRecordedOnceAndIsNotSlow() throws IOException {
        StreamedResponse response = range(0, () -> {});
        elapse(60);
        response.close();
        response.close();
        assertSample("etcd_server_range_duration_seconds_count{success=\"true\"} 1");
        assertSample("etcd_server_slow_apply_total 0");
    }

    @Test
    void failureToLoadIsRecorded() throws IOException {
        try (StreamedResponse response =
                range(
                        0,
                        () -> {
                            throw new IllegalStateException("unreadable");
                        })) {
            assertThrows(StatusRuntimeException.class, response::read);
        }
        assertSample("etcd_server_range_duration_seconds_count{success=\"false\"} 1");
    }

    /** Returns a response of two bytes, which runs {@code load} for each read. */
    private StreamedResponse range(int readIndexSeconds, Runnable load) {
        var part =
                new Encoding.Part() {
                    @Override
                    public long size() {
                        return 2;
                    }

                    @Override
                    public boolean isResident() {
                        return false;
                    }

                    @Override
                    public boolean canRewind() {
                        return false;
                    }

                    @Override
                    public void read(int offset, ByteBuffer page) {
                        load.run();
                        page.position(page.limit());
                    }
                };
        return metrics.timeRequest(
                new Command.RangeOp(RangeQuery.single(new byte[1])),
                read -> {
                    elapse(readIndexSeconds);
                    return read.lookup(
                            () -> StreamedResponse.of(1, new Encoding().add(part), () -> {}));
                });
    }

    private void elapse(int seconds) {
        nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
    }

    private void assertSample(String sample) throws IOException {
        var text = new StringBuilder();
        registry.writeText(text);
        assertTrue(text.toString().lines().anyMatch(sample::equals), text::toString);
    }
}
