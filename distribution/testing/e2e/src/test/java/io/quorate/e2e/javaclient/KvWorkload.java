package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.e2e.javaclient.WorkloadRunner.Progress;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/**
 * Each client writes, reads and watches. Every write has its own key, so the final keys in the
 * order of their revisions are the store's history.
 */
final class KvWorkload implements Workload {
    private static final String PREFIX = "kv/";

    private enum Outcome {
        ACKNOWLEDGED,
        FAILED,
        UNKNOWN
    }

    private final List<ProxiedClient> clients;
    private final Random random;
    private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();
    private final Map<ProxiedClient, Queue<KeyValue>> events = new HashMap<>();
    private volatile String lastAcknowledgedKey;

    KvWorkload(List<ProxiedClient> clients, long seed) {
        this.clients = clients;
        this.random = new Random(seed);
    }

    @Override
    public void start(WorkloadRunner runner) {
        clients.forEach(client -> startWatch(runner, client));
        for (ProxiedClient client : clients) {
            Progress reads = runner.expectProgress("read", client);
            runner.repeat("reader " + client, () -> read(client, reads));
            Progress writes = runner.expectProgress("write", client);
            runner.repeat(
                    "writer " + client,
                    () -> {
                        write(client, writes);
                        // The interrupt arrives before or after the request is sent.
                        Duration delay = Duration.ofNanos(random.nextInt(-1_000_000, 2_000_000));
                        runner.runAndInterrupt(delay, () -> write(client, writes));
                    });
        }
    }

    private void startWatch(WorkloadRunner runner, ProxiedClient client) {
        var request = WatchCreateRequest.newBuilder().setKey(Keys.of(PREFIX));
        request.setRangeEnd(Keys.prefixEnd(request.getKey()));
        Watch watch = client.client().watch(request.build());
        var received = new ConcurrentLinkedQueue<KeyValue>();
        events.put(client, received);
        Progress progress = runner.expectProgress("watch event", client);
        runner.fork(
                "watch " + client,
                () -> {
                    while (true) {
                        watch.next()
                                .orElseThrow()
                                .getEventsList()
                                .forEach(e -> received.add(e.getKv()));
                        progress.advance();
                    }
                });
    }

    private void write(ProxiedClient client, Progress progress) {
        String key = PREFIX + client + "/" + outcomes.size();
        try {
            client.client().kv().put(key, "");
            outcomes.put(key, Outcome.ACKNOWLEDGED);
            lastAcknowledgedKey = key;
            progress.advance();
        } catch (RequestFailedException e) {
            outcomes.put(key, Outcome.FAILED);
        } catch (OutcomeUnknownException e) {
            outcomes.put(key, Outcome.UNKNOWN);
        }
    }

    private void read(ProxiedClient client, Progress progress) {
        String key = lastAcknowledgedKey;
        if (key == null) return;
        long start = System.nanoTime();
        try {
            assertTrue(client.client().kv().get(key).isPresent(), () -> "stale read of " + key);
            progress.advance();
        } catch (RequestFailedException e) {
            if (!client.wasCutOffSince(start)) throw e;
        }
    }

    @Override
    public void check(Client observer) {
        List<KeyValue> history =
                observer.kv().prefix(PREFIX).stream()
                        .sorted(Comparator.comparingLong(KeyValue::getModRevision))
                        .toList();
        history.forEach(kv -> assertEquals(1, kv.getVersion(), () -> "applied twice: " + kv));
        Set<String> applied =
                history.stream().map(kv -> kv.getKey().toStringUtf8()).collect(Collectors.toSet());
        outcomes.forEach((key, outcome) -> {
            if (outcome == Outcome.UNKNOWN) return;
            boolean expected = outcome == Outcome.ACKNOWLEDGED;
            assertEquals(expected, applied.contains(key), outcome + " write is applied: " + key);
        });
        // A write with an unknown outcome can still be applied after the history was read.
        long end = history.getLast().getModRevision();
        events.forEach((client, received) -> {
            Wait.until(
                    () -> received.stream().anyMatch(kv -> kv.getModRevision() >= end),
                    () -> ": the last event of " + client);
            var seen = received.stream().filter(kv -> kv.getModRevision() <= end).toList();
            assertIterableEquals(history, seen, "the events of " + client);
        });
        System.out.println(
                "writes: " + outcomes.values().stream().collect(groupingBy(o -> o, counting())));
    }
}
