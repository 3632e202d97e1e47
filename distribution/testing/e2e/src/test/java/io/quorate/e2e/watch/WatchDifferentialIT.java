package io.quorate.e2e.watch;

import static io.quorate.e2e.watch.WatchStream.keyRequest;
import static io.quorate.e2e.watch.WatchStream.rangeRequest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchCreateRequest.FilterType;
import io.quorate.api.proto.WatchResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Runs the same watches over the same writes on Quorate and etcd. All responses must be equal
 * except for the Raft term. {@code -Dseed=N} replays the random watches.
 */
@Tag("ci")
final class WatchDifferentialIT {
    private static final String PEER_URL = "http://127.0.0.1:2380";
    private static final int WRITES = Integer.getInteger("writes", 400);
    private static final int WATCHES = Integer.getInteger("watches", 60);
    private static final int KEYS = 8;

    @RegisterExtension final Members members = Members.perTest();

    private final List<EtcdClient> clients = new ArrayList<>();

    @BeforeEach
    void startServers() {
        String[] flags = {
            "--initial-advertise-peer-urls=" + PEER_URL, "--initial-cluster=m1=" + PEER_URL
        };
        clients.add(new EtcdClient(members.start("etcd", Binaries.etcd37(), flags)));
        clients.add(new EtcdClient(members.start("quorate", Binaries.quorate(), flags)));
    }

    @AfterEach
    void closeClients() {
        clients.forEach(EtcdClient::close);
    }

    @Test
    @Tag("WA-03")
    @Tag("WA-04")
    @Tag("WA-06")
    @Tag("WA-08")
    @Tag("WA-09")
    @Tag("WA-10")
    @Tag("WA-11")
    @Tag("WA-13")
    @Tag("WA-27")
    @Tag("T9")
    void edgeCasesMatchEtcd() {
        List<String> expected = runEdgeCases(clients.getFirst());
        assertEquals(
                String.join("\n", expected), String.join("\n", runEdgeCases(clients.getLast())));
    }

    private static List<String> runEdgeCases(EtcdClient client) {
        List<String> transcript = new ArrayList<>();
        put(client, "a", "1");
        put(client, "a", "2");
        delete(client, "a", "");
        put(client, "\0", "zero");
        compact(client, 4);
        long revision = put(client, "b", "1");
        for (long startRevision : new long[] {-1, 0, 1, 3, 4, 5, 6}) {
            transcript.addAll(
                    watchHistory(
                            client,
                            rangeRequest("a", "z").setStartRevision(startRevision),
                            revision));
        }
        transcript.addAll(watchHistory(client, keyRequest("").setStartRevision(4), revision));
        transcript.addAll(
                watchHistory(client, rangeRequest("", "\0").setStartRevision(4), revision));
        transcript.addAll(watchHistory(client, rangeRequest("b", "a"), revision));
        transcript.addAll(
                watchHistory(client, rangeRequest("b", "b").setStartRevision(-5), revision));
        transcript.addAll(
                watchHistory(
                        client, keyRequest("a").setStartRevision(4).setPrevKv(true), revision));
        transcript.addAll(
                watchHistory(client, keyRequest("b").setWatchId(99).setStartRevision(4), revision));
        transcript.addAll(watchFutureRevision(client, revision));
        transcript.addAll(runWatchIdCases(client));
        return transcript;
    }

    /** Covers explicit, assigned, duplicate, canceled and unknown watch IDs. */
    private static List<String> runWatchIdCases(EtcdClient client) {
        try (WatchStream stream = new WatchStream(client)) {
            for (long id : new long[] {1, 0, 0, 2, 5, 0}) {
                stream.createWatch(keyRequest("x").setWatchId(id));
            }
            stream.cancelWatch(77);
            stream.cancelWatch(5);
            stream.cancelWatch(5);
            stream.createWatch(keyRequest("x").setWatchId(5));
            stream.createWatch(keyRequest("end").setWatchId(1000));
            stream.awaitResponse(message -> message.getWatchId() == 1000);
            return format(stream);
        }
    }

    private static List<String> watchHistory(
            EtcdClient client, WatchCreateRequest.Builder request, long revision) {
        try (WatchStream stream = new WatchStream(client).createWatch(request)) {
            // etcd may send a progress response before it acknowledges the creation.
            stream.awaitResponse(WatchResponse::getCreated);
            stream.awaitProgress(revision);
            return format(stream);
        }
    }

    /** Starts a watch at a future revision: that of the second write that follows. */
    private static List<String> watchFutureRevision(EtcdClient client, long revision) {
        try (WatchStream stream =
                new WatchStream(client)
                        .createWatch(keyRequest("f").setStartRevision(revision + 2))) {
            stream.awaitResponse(WatchResponse::getCreated);
            put(client, "f", "early");
            stream.awaitProgress(put(client, "f", "seen"));
            return format(stream);
        }
    }

    @Test
    @Tag("WA-14")
    @Tag("WA-15")
    @Tag("WA-19")
    @Tag("WA-20")
    @Tag("WA-23")
    void randomWatchesMatchEtcd() {
        long seed = Long.getLong("seed", new Random().nextLong());
        List<List<String>> transcripts =
                clients.stream().map(client -> runRandomWatches(client, seed)).toList();
        for (int i = 0; i < transcripts.getFirst().size(); i++) {
            assertEquals(
                    transcripts.getFirst().get(i), transcripts.getLast().get(i), "-Dseed=" + seed);
        }
        assertEquals(transcripts.getFirst().size(), transcripts.getLast().size());
    }

    /**
     * Returns what each watch received. Half of them are live during the writes, and half replay
     * history.
     */
    private static List<String> runRandomWatches(EtcdClient client, long seed) {
        Random random = new Random(seed);
        List<WatchStream> streams = new ArrayList<>();
        long revision = 1;
        for (int i = 0; i < WATCHES / 2; i++) {
            streams.add(
                    new WatchStream(client).createWatch(randomWatch(random).setStartRevision(0)));
            streams.getLast().awaitResponse(WatchResponse::getCreated);
        }
        for (int i = 0; i < WRITES; i++) revision = randomWrite(client, random, revision);
        for (WatchStream stream : streams) stream.awaitProgress(revision);
        compact(client, revision / 4);
        for (int i = 0; i < WATCHES / 2; i++) {
            long startRevision = 1 + random.nextInt((int) revision + 2);
            streams.add(
                    new WatchStream(client)
                            .createWatch(randomWatch(random).setStartRevision(startRevision)));
        }
        revision = put(client, "k0", "end");
        revision = put(client, "k0", "end");
        List<String> transcript = new ArrayList<>();
        for (WatchStream stream : streams.subList(WATCHES / 2, WATCHES)) {
            stream.awaitProgress(revision);
            // Compare only the events, because the last two writes may be batched with the history.
            transcript.add(stream.events().toString());
        }
        for (WatchStream stream : streams.subList(0, WATCHES / 2)) {
            stream.awaitProgress(revision);
            transcript.add(String.join("\n", format(stream)));
        }
        streams.forEach(WatchStream::close);
        return transcript;
    }

    private static WatchCreateRequest.Builder randomWatch(Random random) {
        WatchCreateRequest.Builder request =
                random.nextBoolean()
                        ? keyRequest(randomKey(random))
                        : rangeRequest("k", randomKey(random));
        if (random.nextInt(4) == 0) request = rangeRequest(randomKey(random), "\0");
        if (random.nextInt(4) == 0) request.addFilters(FilterType.NOPUT);
        if (random.nextInt(4) == 0) request.addFilters(FilterType.NODELETE);
        return request.setPrevKv(random.nextBoolean()).setFragment(random.nextBoolean());
    }

    private static String randomKey(Random random) {
        return "k" + random.nextInt(KEYS);
    }

    private static long randomWrite(EtcdClient client, Random random, long revision) {
        return switch (random.nextInt(6)) {
            case 0 -> delete(client, randomKey(random), "");
            case 1 -> delete(client, randomKey(random), randomKey(random));
            case 2 -> {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                int first = random.nextInt(KEYS);
                for (int i = 0; i < 3; i++) {
                    PutRequest put = putRequest("k" + (first + i) % KEYS, "t" + random.nextInt());
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
                }
                yield client.kvBlocking.txn(txn.build()).getHeader().getRevision();
            }
            default -> put(client, randomKey(random), "v" + random.nextInt());
        };
    }

    private static PutRequest putRequest(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static long put(EtcdClient client, String key, String value) {
        return client.kvBlocking.put(putRequest(key, value)).getHeader().getRevision();
    }

    private static long delete(EtcdClient client, String key, String rangeEnd) {
        DeleteRangeRequest request =
                DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setRangeEnd(ByteString.copyFromUtf8(rangeEnd))
                        .build();
        return client.kvBlocking.deleteRange(request).getHeader().getRevision();
    }

    private static void compact(EtcdClient client, long revision) {
        client.kvBlocking.compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    }

    private static List<String> format(WatchStream stream) {
        return stream.responses().stream()
                .filter(message -> !WatchStream.isProgress(message))
                .map(WatchDifferentialIT::format)
                .toList();
    }

    private static String format(WatchResponse message) {
        WatchResponse.Builder normalized = message.toBuilder();
        normalized.getHeaderBuilder().clearRaftTerm();
        return TextFormat.printer().emittingSingleLine(true).printToString(normalized);
    }
}
