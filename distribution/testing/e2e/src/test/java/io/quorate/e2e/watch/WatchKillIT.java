package io.quorate.e2e.watch;

import static io.quorate.e2e.watch.WatchStream.rangeRequest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Watches resume from their last revision across SIGKILL and restart. Together their responses must
 * form the complete history, with every acknowledged write and no revision split across responses.
 * {@code -Dkills=N} makes the run longer.
 */
@Tag("ci")
final class WatchKillIT {
    private static final int KILLS = Integer.getInteger("kills", 3);
    private static final int WATCHERS = 4;
    private static final int WRITES_PER_KILL = 300;

    @RegisterExtension final Members members = Members.perTest();

    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicLong lastRevision = new AtomicLong(1);
    private final Set<String> acknowledgedValues = new HashSet<>();

    @Test
    @Tag("T23")
    @Tag("SE-31")
    void watchesResumedAfterKillReceiveCompleteHistory() throws Exception {
        long seed = Long.getLong("seed", new Random().nextLong());
        Random random = new Random(seed);
        Member member = members.start("quorate", Binaries.quorate());
        List<ReconnectingWatcher> watchers = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < WATCHERS; i++) {
            ReconnectingWatcher watcher = new ReconnectingWatcher(member);
            watchers.add(watcher);
            threads.add(Thread.ofVirtual().start(watcher));
        }
        for (int kill = 0; kill < KILLS; kill++) {
            Thread killer = Thread.ofVirtual().unstarted(member::kill);
            try (EtcdClient client = new EtcdClient(member)) {
                int killAtWrite = random.nextInt(WRITES_PER_KILL);
                for (int i = 0; i < WRITES_PER_KILL; i++) {
                    if (i == killAtWrite) killer.start();
                    if (!tryWrite(client, kill + "/" + i)) break;
                }
            }
            // Wait for the kill to finish, or it could hit the restarted process.
            killer.join();
            member.kill();
            member.start();
        }
        try (EtcdClient client = new EtcdClient(member)) {
            tryWrite(client, "end");
            stopped.set(true);
            for (Thread thread : threads) thread.join(120_000);
            List<Event> history = readHistory(client);
            Set<String> values = new HashSet<>();
            for (Event event : history) values.add(event.getKv().getValue().toStringUtf8());
            assertTrue(
                    values.containsAll(acknowledgedValues),
                    "seed " + seed + ": an acknowledged write was lost");
            for (ReconnectingWatcher watcher : watchers) {
                assertEquals(history, watcher.events, "seed " + seed);
            }
        }
    }

    /**
     * Writes two keys in one transaction, so that a split revision is visible. Returns false if it
     * was not acknowledged.
     */
    private boolean tryWrite(EtcdClient client, String value) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : List.of("k1", "k2")) {
            PutRequest put =
                    PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key))
                            .setValue(ByteString.copyFromUtf8(value))
                            .build();
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        }
        try {
            lastRevision.set(client.kvBlocking.txn(txn.build()).getHeader().getRevision());
            acknowledgedValues.add(value);
            return true;
        } catch (StatusRuntimeException e) {
            return false;
        }
    }

    private List<Event> readHistory(EtcdClient client) {
        try (WatchStream stream =
                new WatchStream(client).createWatch(rangeRequest("k", "l").setStartRevision(1))) {
            stream.awaitProgress(lastRevision.get());
            return stream.events();
        }
    }

    /** A watch that resumes after each kill. */
    private final class ReconnectingWatcher implements Runnable {
        private final Member member;
        final List<Event> events = new ArrayList<>();

        ReconnectingWatcher(Member member) {
            this.member = member;
        }

        @Override
        public void run() {
            while (nextRevision() <= lastRevision.get() || !stopped.get()) {
                try (EtcdClient client = new EtcdClient(member);
                        WatchStream stream =
                                new WatchStream(client)
                                        .createWatch(
                                                rangeRequest("k", "l")
                                                        .setStartRevision(nextRevision()))) {
                    stream.awaitResponse(message -> hasEndMarker(message));
                    for (WatchResponse message : stream.responses()) recordResponse(message);
                }
            }
        }

        private boolean hasEndMarker(WatchResponse message) {
            return message.getEventsList().stream()
                    .anyMatch(event -> event.getKv().getValue().toStringUtf8().equals("end"));
        }

        private long nextRevision() {
            return events.isEmpty() ? 1 : events.getLast().getKv().getModRevision() + 1;
        }

        private void recordResponse(WatchResponse message) {
            if (message.getEventsCount() % 2 != 0) {
                throw new AssertionError("a revision was split: " + message);
            }
            events.addAll(message.getEventsList());
        }
    }
}
