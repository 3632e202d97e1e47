package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Compares jetcd's watches and their options on Quorate and etcd. */
@Tag("ci")
public final class JetcdWatchIT {
    private static final String END_MARKER = "end";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("WA-10")
    @Tag("WA-14")
    @Tag("WA-15")
    void watchEventsMatchEtcd() throws Exception {
        List<String> etcdEvents = runSession(members.start("etcd", Binaries.etcd37()));
        assertEquals(
                String.join("\n", etcdEvents),
                String.join("\n", runSession(members.start("quorate", Binaries.quorate()))));
    }

    private static List<String> runSession(Member member) throws Exception {
        try (Client client = Client.builder().endpoints("http://" + member.endpoint()).build()) {
            return runSession(client, client.getKVClient(), 0);
        }
    }

    /**
     * Runs the session on an empty store and returns a line for each event.
     *
     * @param admin a client that is permitted to compact
     * @param baseRevision the number of revisions that earlier writes have used
     */
    public static List<String> runSession(Client client, KV admin, long baseRevision)
            throws Exception {
        KV kv = client.getKVClient();
        List<String> lines = new ArrayList<>();
        put(kv, "a", "1");
        put(kv, "a", "2");
        kv.delete(bytes("a")).get();
        put(kv, "b", "1");
        put(kv, "a", "3");
        put(kv, "z", END_MARKER);
        var options = WatchOption.builder().withRange(bytes("zz"));
        lines.addAll(collectEvents(client, options.withRevision(baseRevision + 1).build()));
        lines.addAll(
                collectEvents(
                        client, options.withRevision(baseRevision + 3).withPrevKV(true).build()));
        lines.addAll(collectEvents(client, options.withNoPut(false).withNoDelete(true).build()));
        admin.compact(baseRevision + 4).get();
        lines.addAll(collectEvents(client, options.withRevision(baseRevision + 4).build()));
        lines.addAll(collectEvents(client, options.withRevision(baseRevision + 2).build()));
        return lines;
    }

    private static void put(KV kv, String key, String value) throws Exception {
        kv.put(bytes(key), bytes(value)).get();
    }

    /** Collects events until the end marker arrives or the watch fails. */
    private static List<String> collectEvents(Client client, WatchOption option) throws Exception {
        BlockingQueue<String> receivedLines = new LinkedBlockingQueue<>();
        List<String> lines = new ArrayList<>();
        try (Watch.Watcher _ =
                client.getWatchClient()
                        .watch(
                                bytes("a"),
                                option,
                                Watch.listener(
                                        response -> format(response, receivedLines),
                                        failure -> receivedLines.add(format(failure))))) {
            String line;
            do {
                line = receivedLines.poll(60, TimeUnit.SECONDS);
                lines.add(line);
            } while (line != null
                    && !line.contains("=" + END_MARKER)
                    && !line.startsWith("failed"));
        }
        return lines;
    }

    private static void format(WatchResponse response, BlockingQueue<String> lines) {
        for (WatchEvent event : response.getEvents()) {
            lines.add(
                    "%s %s=%s created %d mod %d version %d was %s"
                            .formatted(
                                    event.getEventType(),
                                    event.getKeyValue().getKey(),
                                    event.getKeyValue().getValue(),
                                    event.getKeyValue().getCreateRevision(),
                                    event.getKeyValue().getModRevision(),
                                    event.getKeyValue().getVersion(),
                                    event.getPrevKV() == null
                                            ? "unknown"
                                            : event.getPrevKV().getValue()));
        }
    }

    private static String format(Throwable failure) {
        return failure instanceof CompactedException compacted
                ? "failed: compacted " + compacted.getCompactedRevision()
                : "failed: " + failure;
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
