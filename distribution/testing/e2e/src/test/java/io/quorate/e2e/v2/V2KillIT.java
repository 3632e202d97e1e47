package io.quorate.e2e.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Clients write through the v2 API while one member is killed and another loses its disk. No
 * acknowledged write may be lost, and all members, on different storage plugins, must end with the
 * same data.
 */
@Tag("nightly")
final class V2KillIT {
    private static final int WRITERS = 4;
    private static final int KEYS = 20;

    /** Acknowledged writes between two faults. */
    private static final int WRITES_PER_PHASE = Integer.getInteger("v2.writes", 200);

    private static final Pattern VALUE_PATTERN = Pattern.compile("\"value\":\"([^\"]*)\"");

    @RegisterExtension final Members members = Members.perTest();

    private final AtomicInteger acknowledgedCount = new AtomicInteger();
    private volatile boolean stopped;

    /** Sets its own keys to increasing numbers, and appends the same numbers to a queue. */
    private final class Writer implements Runnable {
        private final String name;
        private final List<Member> all;
        private final Map<String, Integer> lastAcknowledged = new TreeMap<>();
        private final Set<Integer> enqueuedValues = new HashSet<>();
        private int memberIndex;
        private RawHttpConnection connection;

        Writer(int number, List<Member> all) {
            this.name = "w" + number;
            this.all = all;
            this.memberIndex = number % all.size();
        }

        @Override
        public void run() {
            for (int i = 1; !stopped; i++) {
                String key = "/" + name + "/k" + i % KEYS;
                if (trySend(V2Request.put(key, "value=" + i))) lastAcknowledged.put(key, i);
                V2Request enqueueRequest =
                        new V2Request(
                                "POST",
                                "/v2/keys/q" + name,
                                V2Request.FORM_CONTENT_TYPE,
                                "value=" + i);
                if (trySend(enqueueRequest)) enqueuedValues.add(i);
            }
        }

        /**
         * Sends a request and returns whether it was acknowledged. On failure the outcome is
         * unknown, and the writer moves to the next member.
         */
        private boolean trySend(V2Request request) {
            try {
                if (connection == null) {
                    connection = new RawHttpConnection(all.get(memberIndex).clientPort());
                }
                int status = request.exchange(connection).status();
                connection.readBody();
                boolean succeeded = status == 200 || status == 201;
                if (succeeded) acknowledgedCount.incrementAndGet();
                else failOver();
                return succeeded;
            } catch (IOException e) {
                failOver();
                return false;
            }
        }

        private void failOver() {
            memberIndex = (memberIndex + 1) % all.size();
            try {
                if (connection != null) connection.close();
            } catch (IOException e) {
                // Ignored: the connection is being discarded.
            }
            connection = null;
        }

        void assertAcknowledgedWritesPresent(RawHttpConnection reader) throws IOException {
            for (var entry : lastAcknowledged.entrySet()) {
                int value = Integer.parseInt(readValues(reader, entry.getKey()).getFirst());
                // A later write may have been applied without being acknowledged.
                assertTrue(value >= entry.getValue(), entry + " is " + value);
            }
            List<String> queueValues = readValues(reader, "/q" + name);
            assertEquals(
                    new HashSet<>(queueValues).size(),
                    queueValues.size(),
                    "no value may be enqueued twice");
            Set<String> missingValues = new HashSet<>();
            enqueuedValues.forEach(value -> missingValues.add(value.toString()));
            queueValues.forEach(missingValues::remove);
            assertEquals(Set.of(), missingValues);
        }
    }

    @Test
    void acknowledgedWritesSurviveKillAndMemberReplacement() throws Exception {
        List<String> storagePlugins = List.of("file", "xodus", "file");
        try (var cluster = new FaultInjectingCluster(members, "tcp", storagePlugins)) {
            List<Member> all = cluster.members();
            List<Writer> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) writers.add(new Writer(i, all));
            List<FutureTask<Writer>> tasks =
                    writers.stream().map(writer -> new FutureTask<>(writer, writer)).toList();
            tasks.forEach(Thread::startVirtualThread);

            awaitMoreWrites();
            all.getFirst().kill();
            awaitMoreWrites();
            all.getFirst().launch();
            awaitMoreWrites();
            Wait.until(() -> cluster.tryReplace(all.get(1)), () -> ": replacing the second member");
            awaitMoreWrites();
            stopped = true;
            // Rethrows the exception of a writer that has died.
            for (FutureTask<Writer> task : tasks) task.get();

            Wait.until(
                    () -> dumpStores(all).distinct().count() == 1, () -> ": " + formatDumps(all));
            try (RawHttpConnection connection = new RawHttpConnection(all.get(1).clientPort())) {
                for (Writer writer : writers) writer.assertAcknowledgedWritesPresent(connection);
            }
        }
    }

    private void awaitMoreWrites() {
        int targetCount = acknowledgedCount.get() + WRITES_PER_PHASE;
        Wait.until(() -> acknowledgedCount.get() >= targetCount, () -> ": " + acknowledgedCount);
    }

    private static List<String> readValues(RawHttpConnection connection, String path)
            throws IOException {
        V2Request.get(path, "recursive=true&quorum=true").exchange(connection);
        return VALUE_PATTERN
                .matcher(connection.readBody())
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String formatDumps(List<Member> all) {
        return String.join("\n", dumpStores(all).toList());
    }

    /** Returns each member's index and keys, or the error if it is not reachable yet. */
    private static Stream<String> dumpStores(List<Member> all) {
        return all.stream()
                .map(member -> {
                    try (RawHttpConnection connection =
                            new RawHttpConnection(member.clientPort())) {
                        RawHttpConnection.ResponseHead head =
                                V2Request.get("/", "recursive=true&quorum=true")
                                        .exchange(connection);
                        return head.header("x-etcd-index") + connection.readBody();
                    } catch (IOException e) {
                        return member.name() + ": " + e;
                    }
                });
    }
}
