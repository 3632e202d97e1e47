package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@code etcdctl watch} from history and then live, with etcdctl 3.4, 3.7 and Quorate's,
 * against Quorate and etcd. The output must be identical except for the Raft term.
 */
@Tag("ci")
final class EtcdctlWatchIT {
    private static final String PEER_URL = "http://127.0.0.1:2380";
    private static final long TIMEOUT_SECONDS = 60;

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static Member quorate;
    private static Member etcd;
    private static EtcdClient quorateClient;
    private static EtcdClient etcdClient;

    @BeforeAll
    static void start() {
        String[] flags = {
            "--initial-advertise-peer-urls=" + PEER_URL, "--initial-cluster=m1=" + PEER_URL
        };
        quorate = MEMBERS.start("quorate", Binaries.quorate(), flags);
        etcd = MEMBERS.start("etcd", Binaries.etcd37(), flags);
        quorateClient = new EtcdClient(quorate);
        etcdClient = new EtcdClient(etcd);
    }

    @AfterAll
    static void close() {
        if (quorateClient != null) quorateClient.close();
        if (etcdClient != null) etcdClient.close();
    }

    @ParameterizedTest(name = "etcdctl {0}, -w {1}")
    @CsvSource({
        "3.4, simple",
        "3.4, json",
        "3.7, simple",
        "3.7, json",
        "3.7, fields",
        "quorate, simple",
        "quorate, json",
        "quorate, fields"
    })
    @Tag("CT-27")
    @Tag("WA-15")
    @Tag("SD-27")
    void watchOutputMatchesReference(String version, String format) throws Exception {
        assertSameOutput(
                version, format, List.of("watch", "--prefix", "w/", "--prev-kv", "--rev=1"));
    }

    @ParameterizedTest(name = "etcdctl {0}")
    @CsvSource({"3.7", "quorate"})
    @Tag("CT-29")
    void watchRunsACommandForEachEvent(String version) throws Exception {
        String script =
                "echo $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE"
                        + " $ETCD_WATCH_REVISION";
        assertSameOutput(
                version,
                "simple",
                List.of("watch", "--prefix", "w/", "--rev=1", "--", "sh", "-c", script));
    }

    private static void assertSameOutput(String version, String format, List<String> command)
            throws Exception {
        Path referenceBinary = version.equals("3.4") ? Binaries.etcdctl34() : Binaries.etcdctl37();
        Path binaryUnderTest =
                version.equals("quorate") ? Binaries.quorateEtcdctl() : referenceBinary;
        assertEquals(
                captureWatchOutput(referenceBinary, version, format, command, etcd, etcdClient),
                captureWatchOutput(
                        binaryUnderTest, version, format, command, quorate, quorateClient));
    }

    private static String captureWatchOutput(
            Path etcdctl,
            String version,
            String format,
            List<String> args,
            Member member,
            EtcdClient client)
            throws Exception {
        String round = version + format + args.size();
        String historyRound = "first-" + round;
        String liveRound = "second-" + round;
        writeRound(client, historyRound);
        List<String> command = new ArrayList<>();
        command.addAll(List.of(etcdctl.toString(), "--endpoints=" + member.endpoint()));
        command.add("--dial-timeout=60s");
        if (!format.equals("simple")) command.add("--write-out=" + format);
        command.addAll(args);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        builder.environment().put("ETCDCTL_API", "3");
        builder.redirectError(ProcessBuilder.Redirect.DISCARD);
        Process process = builder.start();
        try {
            OutputCollector output = new OutputCollector(process.getInputStream());
            output.await(marker(historyRound, format));
            writeRound(client, liveRound);
            return output.await(marker(liveRound, format))
                    .replaceAll("\"raft_term\":\\d+", "\"raft_term\":0")
                    .replaceAll("\"RaftTerm\" : \\d+", "\"RaftTerm\" : 0");
        } finally {
            Processes.kill(process);
        }
    }

    /** Returns the last key of a round as the format prints it. */
    private static String marker(String round, String format) {
        String key = "w/z-" + round;
        if (!format.equals("json")) return key;
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static void writeRound(EtcdClient client, String round) {
        put(client, "w/a", round);
        put(client, "other", round);
        put(client, "w/b", "");
        client.kvBlocking.deleteRange(
                DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("w/"))
                        .setRangeEnd(ByteString.copyFromUtf8("w/c"))
                        .build());
        put(client, "w/a", "again");
        put(client, "w/z-" + round, "\1\377");
    }

    private static void put(EtcdClient client, String key, String value) {
        client.kvBlocking.put(
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
    }

    /** Collects the output of a process. */
    private static final class OutputCollector {
        private final StringBuilder text = new StringBuilder();
        private boolean ended;

        OutputCollector(InputStream stream) {
            Thread.ofVirtual().start(() -> read(stream));
        }

        private void read(InputStream stream) {
            byte[] buffer = new byte[8192];
            try (stream) {
                for (int n = stream.read(buffer); n >= 0; n = stream.read(buffer)) {
                    add(new String(buffer, 0, n, StandardCharsets.ISO_8859_1), false);
                }
            } catch (IOException e) {
                add("\n" + e, true);
            }
            add("", true);
        }

        private synchronized void add(String chunk, boolean end) {
            text.append(chunk);
            ended |= end;
            notifyAll();
        }

        /**
         * Waits until the line with the marker is complete, and returns the output up to the
         * marker.
         */
        synchronized String await(String marker) throws InterruptedException {
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            while (!hasCompleteLineWith(marker)) {
                long remaining = deadline - System.nanoTime();
                if (ended || remaining <= 0) {
                    throw new AssertionError("no " + marker + " in\n" + text);
                }
                TimeUnit.NANOSECONDS.timedWait(this, remaining);
            }
            return text.substring(0, text.indexOf(marker) + marker.length());
        }

        private boolean hasCompleteLineWith(String marker) {
            int index = text.indexOf(marker);
            return index >= 0 && text.indexOf("\n", index) >= 0;
        }
    }
}
