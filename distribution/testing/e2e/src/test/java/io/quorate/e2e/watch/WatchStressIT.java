package io.quorate.e2e.watch;

import static io.quorate.e2e.watch.WatchStream.keyRequest;
import static io.quorate.e2e.watch.WatchStream.rangeRequest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.watch.ResumingWatcher.Gate;
import io.quorate.e2e.watch.ResumingWatcher.Spec;
import io.quorate.engine.checker.WatchValidator;
import io.quorate.engine.checker.WatchValidator.Change;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Tests the watch guarantees under load on a member that is killed and restarted. Many writers run
 * concurrently. Some watchers keep up, while others stop reading for a whole incarnation (one run
 * of the member's process). The watchers use filters, fragments, previous values, future start
 * revisions and progress notifications.
 *
 * <p>The reference history comes from a new watch at the end and must contain every acknowledged
 * write at its revision. {@link WatchValidator} checks each watcher against that history. {@code
 * -Dkills=N}, {@code -Dwrites=N} (per writer and incarnation) and {@code -Dwatchers=N} make the run
 * longer.
 */
@Tag("nightly")
final class WatchStressIT {
    private static final int KILLS = Integer.getInteger("kills", 2);
    private static final int WRITES = Integer.getInteger("writes", 250);
    private static final int WATCHERS = Integer.getInteger("watchers", 10_000);
    private static final int WRITERS = 8;
    private static final int KEYS = 20;

    /** Makes the events of one incarnation exceed the connection buffers and server queues. */
    private static final String PADDING = "x".repeat(2048);

    @RegisterExtension final Members members = Members.perTest();

    private final Map<Long, List<Change>> acknowledgedWrites = new ConcurrentSkipListMap<>();
    private final List<ResumingWatcher> fastWatchers = new ArrayList<>();
    private final List<ResumingWatcher> slowWatchers = new ArrayList<>();
    private final Gate slowWatcherGate = new Gate();

    @Test
    @Tag("T5")
    @Tag("T7")
    @Tag("T10")
    @Tag("T23")
    @Tag("WA-20")
    @Tag("WA-19")
    void everyWatcherReceivesAllEventsInOrderExactlyOnce() throws Exception {
        long seed = Long.getLong("seed", new Random().nextLong());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        Member member =
                members.create(
                                "quorate",
                                Binaries.quorate(),
                                Member.LONG_TIMEOUT_FLAG,
                                "--snapshot-count=1000",
                                "--watch-progress-notify-interval=100ms")
                        .withProductionJit()
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx128m");
        member.start();
        List<Thread> threads = startWatchers(member);
        long finalRevision = 1;
        for (int incarnation = 0; incarnation <= KILLS; incarnation++) {
            slowWatcherGate.setOpen(false);
            write(member, incarnation, random, incarnation < KILLS);
            if (incarnation < KILLS) {
                member.kill();
                member.start();
            }
            // Fast watchers must receive everything while the slow ones are stalled.
            long lastRevision = writeMarker(member, "incarnation/" + incarnation);
            for (ResumingWatcher watcher : fastWatchers) {
                awaitRevision(watcher, lastRevision, member);
            }
            for (ResumingWatcher watcher : slowWatchers) {
                assertTrue(watcher.nextRevision() <= lastRevision);
            }
            finalRevision = lastRevision;
            slowWatcherGate.setOpen(true);
        }
        for (ResumingWatcher watcher : allWatchers()) watcher.stopAfter(finalRevision);
        for (Thread thread : threads) thread.join();
        assertWatchersMatchHistory(readHistory(member, finalRevision), finalRevision, seed);
        assertTrue(member.isAlive());
    }

    private List<Thread> startWatchers(Member member) {
        long futureRevision = 1L + WRITERS * WRITES / 2;
        Gate openGate = new Gate();
        for (Spec spec :
                List.of(
                        new Spec("all", "k", "l", 1, true, true, true, false),
                        new Spec("fragments", "k", "l", 1, true, true, true, true),
                        new Spec("one key", "k/0/1", "", 1, true, true, false, false),
                        new Spec("puts", "k", "l", 1, true, false, false, false),
                        new Spec("deletes", "k", "l", 1, false, true, true, false),
                        new Spec("nothing", "n", "o", 1, true, true, false, false),
                        new Spec("future", "k", "l", futureRevision, true, true, false, false))) {
            fastWatchers.add(new ResumingWatcher(member, spec, openGate));
        }
        for (int i = 0; i < 3; i++) {
            Spec spec = new Spec("slow " + i, "k", "l", 1, true, true, i > 0, i > 1);
            slowWatchers.add(new ResumingWatcher(member, spec, slowWatcherGate));
        }
        return allWatchers().stream().map(Thread.ofVirtual()::start).toList();
    }

    private List<ResumingWatcher> allWatchers() {
        return Stream.concat(fastWatchers.stream(), slowWatchers.stream()).toList();
    }

    /** Runs the writers for one incarnation, optionally killing the member partway through. */
    private void write(Member member, int incarnation, Random random, boolean kill)
            throws Exception {
        int killAt = kill ? 1 + random.nextInt(WRITERS * WRITES / 2) : -1;
        AtomicInteger acknowledgedCount = new AtomicInteger();
        Thread killer = Thread.ofVirtual().unstarted(member::kill);
        List<Thread> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            int writer = i;
            Random writerRandom = new Random(random.nextLong());
            writers.add(
                    Thread.ofVirtual()
                            .start(() -> {
                                try (EtcdClient client = new EtcdClient(member)) {
                                    for (int n = 0; n < WRITES; n++) {
                                        write(
                                                client,
                                                writer,
                                                incarnation + "/" + writer + "/" + n,
                                                writerRandom);
                                        if (acknowledgedCount.incrementAndGet() == killAt) {
                                            killer.start();
                                        }
                                    }
                                } catch (StatusRuntimeException e) {
                                    // The member was killed; this write's outcome is unknown.
                                }
                            }));
        }
        for (Thread writer : writers) writer.join();
        // Wait for the kill to finish, or it could hit the restarted process.
        if (kill) killer.join();
        if (!kill) assertEquals(WRITERS * WRITES, acknowledgedCount.get(), member::diagnostics);
    }

    private void write(EtcdClient client, int writer, String value, Random random) {
        String key = "k/" + writer + "/" + random.nextInt(KEYS);
        int choice = random.nextInt(10);
        if (choice < 6) {
            var response = client.kvBlocking.put(putRequest(key, value));
            recordAcknowledged(
                    response.getHeader().getRevision(), new Change(key, value + PADDING));
        } else if (choice < 8) {
            DeleteRangeResponse response =
                    client.kvBlocking.deleteRange(
                            DeleteRangeRequest.newBuilder()
                                    .setKey(ByteString.copyFromUtf8(key))
                                    .build());
            if (response.getDeleted() > 0) {
                recordAcknowledged(response.getHeader().getRevision(), new Change(key, null));
            }
        } else {
            // Two keys in one revision, one of them shared between writers, so that a split
            // revision is visible.
            String sharedKey = "k/shared/" + random.nextInt(KEYS);
            TxnRequest txn =
                    TxnRequest.newBuilder()
                            .addSuccess(
                                    RequestOp.newBuilder().setRequestPut(putRequest(key, value)))
                            .addSuccess(
                                    RequestOp.newBuilder()
                                            .setRequestPut(putRequest(sharedKey, value)))
                            .build();
            recordAcknowledged(
                    client.kvBlocking.txn(txn).getHeader().getRevision(),
                    new Change(key, value + PADDING),
                    new Change(sharedKey, value + PADDING));
        }
    }

    private static PutRequest putRequest(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value + PADDING))
                .build();
    }

    private void recordAcknowledged(long revision, Change... changes) {
        acknowledgedWrites.put(revision, List.of(changes));
    }

    /** Writes a marker key and returns its revision. */
    private long writeMarker(Member member, String value) {
        try (EtcdClient client = new EtcdClient(member)) {
            var response = client.kvBlocking.withWaitForReady().put(putRequest("k/last", value));
            long revision = response.getHeader().getRevision();
            recordAcknowledged(revision, new Change("k/last", value + PADDING));
            return revision;
        }
    }

    private static void awaitRevision(ResumingWatcher watcher, long revision, Member member) {
        Wait.until(
                () -> watcher.nextRevision() > revision,
                () -> watcher.name() + " is at " + watcher.nextRevision() + member.diagnostics());
    }

    /** Returns all revisions as a new watch reports them. */
    private static Map<Long, List<Change>> readHistory(Member member, long lastRevision) {
        Map<Long, List<Change>> history = new TreeMap<>();
        try (EtcdClient client = new EtcdClient(member);
                WatchStream stream =
                        new WatchStream(client)
                                .createWatch(rangeRequest("k", "l").setStartRevision(1))) {
            stream.awaitProgress(lastRevision);
            for (Event event : stream.events()) {
                boolean delete = event.getType() == Event.EventType.DELETE;
                history.computeIfAbsent(event.getKv().getModRevision(), r -> new ArrayList<>())
                        .add(
                                new Change(
                                        event.getKv().getKey().toStringUtf8(),
                                        delete ? null : event.getKv().getValue().toStringUtf8()));
            }
        }
        return history;
    }

    private void assertWatchersMatchHistory(
            Map<Long, List<Change>> history, long lastRevision, long seed) {
        acknowledgedWrites.forEach((revision, changes) ->
                assertEquals(
                        changes,
                        history.get(revision),
                        "an acknowledged write was lost; seed " + seed));
        System.out.printf(
                "%d revisions, %d acknowledged, delivered to %d watchers over %d incarnations%n",
                history.size(), acknowledgedWrites.size(), allWatchers().size(), KILLS + 1);
        for (ResumingWatcher watcher : allWatchers()) {
            WatchValidator validator = new WatchValidator();
            history.forEach(validator::recordWrite);
            List<String> violations = validator.check(watcher.sessions(), lastRevision);
            assertEquals(List.of(), violations, () -> watcher.name() + ", seed " + seed);
        }
    }

    @Test
    @Tag("T9")
    void deletionAtCompactRevisionIsDeliveredAfterRestart() {
        Member member = members.start("quorate", Binaries.quorate());
        long deleteRevision;
        try (EtcdClient client = new EtcdClient(member)) {
            client.kvBlocking.put(putRequest("k", "1"));
            deleteRevision =
                    client.kvBlocking
                            .deleteRange(
                                    DeleteRangeRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8("k"))
                                            .build())
                            .getHeader()
                            .getRevision();
            client.kvBlocking.compact(
                    CompactionRequest.newBuilder()
                            .setRevision(deleteRevision)
                            .setPhysical(true)
                            .build());
            assertDeletionDelivered(client, deleteRevision);
        }
        member.kill();
        member.start();
        try (EtcdClient client = new EtcdClient(member)) {
            assertDeletionDelivered(client, deleteRevision);
        }
    }

    private static void assertDeletionDelivered(EtcdClient client, long deleteRevision) {
        try (WatchStream atCompactRevision =
                new WatchStream(client)
                        .createWatch(keyRequest("k").setStartRevision(deleteRevision))) {
            assertTrue(atCompactRevision.awaitResponse(message -> message.getEventsCount() > 0));
            Event event = atCompactRevision.events().getFirst();
            assertEquals(Event.EventType.DELETE, event.getType());
            assertEquals(deleteRevision, event.getKv().getModRevision());
        }
        try (WatchStream beforeCompactRevision =
                new WatchStream(client)
                        .createWatch(keyRequest("k").setStartRevision(deleteRevision - 1))) {
            assertTrue(beforeCompactRevision.awaitResponse(WatchResponse::getCanceled));
            WatchResponse cancellation = beforeCompactRevision.responses().getLast();
            assertEquals(deleteRevision, cancellation.getCompactRevision());
            assertEquals(List.of(), beforeCompactRevision.events());
        }
    }

    /** {@code -Dwatchers=100000} runs a larger variant. */
    @Test
    @Tag("T28")
    @Tag("ME-31")
    void manyWatchersFitInSmallHeapAndReceiveTheirEvents() throws Exception {
        Member member =
                members.create("quorate", Binaries.quorate())
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx256m");
        member.start();
        int streamCount = 10;
        try (EtcdClient client = new EtcdClient(member)) {
            List<WatchStream> streams = new ArrayList<>();
            for (int i = 0; i < streamCount; i++) {
                WatchStream stream = new WatchStream(client);
                streams.add(stream);
                // Half of the watches share one key, and the rest each have their own.
                for (int n = 0; n < WATCHERS / streamCount; n++) {
                    WatchCreateRequest.Builder request =
                            n % 2 == 0 ? keyRequest("hot") : keyRequest("own/" + i + "/" + n);
                    stream.createWatch(request);
                }
            }
            Wait.until(
                    () -> member.metric("etcd_debugging_mvcc_watcher_total") == WATCHERS,
                    member::diagnostics);
            int rounds = 5;
            long totalPutNanos = 0;
            for (int round = 0; round < rounds; round++) {
                long start = System.nanoTime();
                client.kvBlocking.put(putRequest("hot", "round " + round));
                totalPutNanos += System.nanoTime() - start;
            }
            System.out.printf(
                    "put with %d watchers: %.1f ms%n", WATCHERS, totalPutNanos / 1e6 / rounds);
            client.kvBlocking.put(putRequest("own/3/1", "mine"));
            long expectedEvents = (long) rounds * WATCHERS / 2 + 1;
            Wait.until(
                    () ->
                            streams.stream().mapToLong(stream -> stream.events().size()).sum()
                                    == expectedEvents,
                    member::diagnostics);
            streams.forEach(WatchStream::close);
            Wait.until(
                    () -> member.metric("etcd_debugging_mvcc_watcher_total") == 0,
                    member::diagnostics);
        }
    }

    @Test
    @Tag("T29")
    void disconnectedClientsLeakNoSocketsOrThreads() throws Exception {
        Member member = members.start("quorate", Binaries.quorate());
        try (EtcdClient client = new EtcdClient(member)) {
            client.kvBlocking.put(putRequest("k", "1"));
        }
        abandonStreams(member, 20);
        awaitNoWatchStreams(member);
        long initialFdCount = countProcEntries(member, "fd");
        long initialThreadCount = countProcEntries(member, "task");
        for (int round = 0; round < 5; round++) abandonStreams(member, 100);
        awaitNoWatchStreams(member);
        // Polls, because sockets and threads are released shortly after their streams.
        Wait.until(() -> countProcEntries(member, "fd") <= initialFdCount + 5, member::diagnostics);
        Wait.until(
                () -> countProcEntries(member, "task") <= initialThreadCount + 10,
                member::diagnostics);
        assertFalse(member.log().contains("\"level\":\"error\""), member::diagnostics);
    }

    /** Opens watch streams and then closes the connections without canceling them. */
    private static void abandonStreams(Member member, int streamCount) throws InterruptedException {
        EtcdClient client = new EtcdClient(member);
        for (int i = 0; i < streamCount; i++) {
            new WatchStream(client).createWatch(rangeRequest("k", "l").setStartRevision(1));
        }
        Thread watcherThread =
                Thread.ofVirtual()
                        .start(
                                new ResumingWatcher(
                                        member,
                                        new Spec(
                                                "disconnecting",
                                                "k",
                                                "l",
                                                1,
                                                true,
                                                true,
                                                true,
                                                false),
                                        new Gate()));
        Wait.until(
                () -> member.metric("etcd_debugging_mvcc_watch_stream_total") >= streamCount,
                member::diagnostics);
        client.channel.shutdownNow();
        watcherThread.interrupt();
        watcherThread.join();
    }

    private static void awaitNoWatchStreams(Member member) {
        Wait.until(
                () -> member.metric("etcd_debugging_mvcc_watch_stream_total") == 0,
                member::diagnostics);
    }

    private static long countProcEntries(Member member, String procDirectory) {
        try (Stream<Path> entries =
                Files.list(Path.of("/proc", Long.toString(member.pid()), procDirectory))) {
            return entries.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
