package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Response;
import io.etcd.jetcd.kv.DeleteResponse;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.PutResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.CompactOption;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.GetOption.SortOrder;
import io.etcd.jetcd.options.GetOption.SortTarget;
import io.etcd.jetcd.options.PutOption;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends KV and Txn requests with every jetcd option to Quorate and etcd, and compares all response
 * fields except the cluster ID, member ID and Raft term.
 */
@Tag("ci")
public final class JetcdKvIT {
    private static final ByteSequence A = bytes("a");
    private static final ByteSequence B = bytes("b");
    private static final ByteSequence C = bytes("c");
    private static final ByteSequence ZERO = ByteSequence.from(new byte[] {0});
    private static final long UNKNOWN_LEASE = 0xdead;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("KV-01")
    @Tag("KV-32")
    @Tag("KV-38")
    @Tag("KV-40")
    @Tag("TX-01")
    void kvAndTxnResponsesMatchEtcd() {
        Member quorate = members.start("quorate", Binaries.quorate());
        Member etcd = members.start("etcd", Binaries.etcd37());
        assertEquals(String.join("\n", runRequests(etcd)), String.join("\n", runRequests(quorate)));
    }

    private static List<String> runRequests(Member member) {
        try (Client client = Client.builder().endpoints("http://" + member.endpoint()).build()) {
            return runRequests(client);
        }
    }

    /** Sends the requests on a store at revision 1 and returns a line for each response. */
    public static List<String> runRequests(Client client) {
        ResponseRecorder recorder = new ResponseRecorder(client.getKVClient());
        recordPuts(recorder);
        recordGets(recorder);
        recordTxns(recorder);
        recordDeletes(recorder);
        recordCompactions(recorder);
        return recorder.lines;
    }

    private static void recordPuts(ResponseRecorder recorder) {
        recorder.record("put", kv -> kv.put(A, bytes("1")));
        recorder.record("put prev", kv -> kv.put(A, bytes("2"), putOptions().withPrevKV().build()));
        recorder.record("put empty", kv -> kv.put(B, ByteSequence.EMPTY));
        recorder.record("put bytes", kv -> kv.put(ZERO, ByteSequence.from(new byte[] {-1, 0, 1})));
        recorder.record(
                "put unknown lease",
                kv -> kv.put(C, bytes("1"), putOptions().withLeaseId(UNKNOWN_LEASE).build()));
        recorder.record("put no key", kv -> kv.put(ByteSequence.EMPTY, A));
        for (String key : List.of("p/1", "p/2", "p/3", "q")) {
            recorder.record("put " + key, kv -> kv.put(bytes(key), bytes("v" + key.length())));
        }
        recorder.record("put again", kv -> kv.put(bytes("p/2"), bytes("other")));
        // Exceeds the request size limit, but not the gRPC message limit.
        recorder.record("put large", kv -> kv.put(A, ByteSequence.from(new byte[1_700_000])));
    }

    private static void recordGets(ResponseRecorder recorder) {
        recorder.record("get", kv -> kv.get(A));
        recorder.record("get missing", kv -> kv.get(bytes("missing")));
        recorder.record("get no key", kv -> kv.get(ByteSequence.EMPTY));
        recorder.record("get range", kv -> kv.get(A, getOptions().withRange(bytes("p/2")).build()));
        recorder.record("get all", kv -> kv.get(ZERO, getOptions().withRange(ZERO).build()));
        recorder.record("get backwards", kv -> kv.get(B, getOptions().withRange(A).build()));
        recorder.record(
                "get prefix", kv -> kv.get(bytes("p/"), getOptions().isPrefix(true).build()));
        recorder.record(
                "get limit",
                kv -> kv.get(bytes("p/"), getOptions().isPrefix(true).withLimit(2).build()));
        for (long revision : new long[] {-1, 1, 2, 3, 8, 9, 10, 1000}) {
            recorder.record(
                    "get at " + revision,
                    kv -> kv.get(A, getOptions().withRevision(revision).withRange(ZERO).build()));
        }
        for (SortTarget target : SortTarget.values()) {
            // Versions and values have ties, whose order is unspecified.
            boolean hasUniqueSortValues =
                    target != SortTarget.VERSION && target != SortTarget.VALUE;
            for (SortOrder order : SortOrder.values()) {
                recorder.record(
                        "get sorted " + target + " " + order,
                        kv ->
                                kv.get(
                                        hasUniqueSortValues ? A : bytes("p/2"),
                                        getOptions()
                                                .withRange(
                                                        hasUniqueSortValues ? ZERO : bytes("p/3"))
                                                .withSortField(target)
                                                .withSortOrder(order)
                                                .withLimit(3)
                                                .build()));
            }
        }
        recorder.record(
                "get keys",
                kv -> kv.get(A, getOptions().withRange(ZERO).withKeysOnly(true).build()));
        recorder.record(
                "get count",
                kv -> kv.get(A, getOptions().withRange(ZERO).withCountOnly(true).build()));
        recorder.record(
                "get serializable", kv -> kv.get(A, getOptions().withSerializable(true).build()));
        recorder.record(
                "get by revisions",
                kv ->
                        kv.get(
                                A,
                                getOptions()
                                        .withRange(ZERO)
                                        .withMinModRevision(4)
                                        .withMaxModRevision(8)
                                        .withMinCreateRevision(3)
                                        .withMaxCreateRevision(7)
                                        .build()));
    }

    private static void recordTxns(ResponseRecorder recorder) {
        recorder.record("txn empty", kv -> kv.txn().commit());
        for (Cmp.Op op : Cmp.Op.values()) {
            for (CmpTarget<?> target :
                    List.of(
                            CmpTarget.value(bytes("2")),
                            CmpTarget.version(2),
                            CmpTarget.createRevision(2),
                            CmpTarget.modRevision(3))) {
                String name = "txn " + op + " " + target.getTarget();
                recorder.record(name, kv -> kv.txn().If(new Cmp(A, op, target)).commit());
                recorder.record(
                        name + " of a missing key",
                        kv -> kv.txn().If(new Cmp(bytes("missing"), op, target)).commit());
            }
        }
        Op getA = Op.get(A, GetOption.DEFAULT);
        Op putC = Op.put(C, bytes("c"), putOptions().withPrevKV().build());
        Op deleteP = Op.delete(bytes("p/1"), DeleteOption.builder().withPrevKV(true).build());
        Cmp trueCompare = new Cmp(A, Cmp.Op.EQUAL, CmpTarget.value(bytes("2")));
        Cmp falseCompare = new Cmp(A, Cmp.Op.LESS, CmpTarget.version(1));
        recorder.record(
                "txn then", kv -> kv.txn().If(trueCompare).Then(getA, putC).Else(deleteP).commit());
        recorder.record(
                "txn else",
                kv -> kv.txn().If(falseCompare).Then(getA).Else(deleteP, getA).commit());
        recorder.record(
                "txn both",
                kv -> kv.txn().If(trueCompare, falseCompare).Then(putC).Else(getA).commit());
        recorder.record("txn put twice", kv -> kv.txn().Then(putC, putC).commit());
        recorder.record(
                "txn put and delete",
                kv -> kv.txn().Then(putC, Op.delete(C, DeleteOption.DEFAULT)).commit());
        recorder.record(
                "txn in a txn",
                kv ->
                        kv.txn()
                                .Then(
                                        putC,
                                        Op.txn(
                                                new Cmp[] {trueCompare},
                                                new Op[] {Op.get(C, GetOption.DEFAULT)},
                                                new Op[] {getA}))
                                .commit());
        recorder.record(
                "txn in the future",
                kv ->
                        kv.txn()
                                .Then(putC, Op.get(A, getOptions().withRevision(1000).build()))
                                .commit());
        Op[] tooManyOps = new Op[129];
        java.util.Arrays.fill(tooManyOps, getA);
        recorder.record("txn of too many", kv -> kv.txn().Then(tooManyOps).commit());
        recorder.record("after all", kv -> kv.get(A, getOptions().withRange(ZERO).build()));
    }

    private static void recordDeletes(ResponseRecorder recorder) {
        recorder.record("delete missing", kv -> kv.delete(bytes("missing")));
        recorder.record("delete no key", kv -> kv.delete(ByteSequence.EMPTY));
        recorder.record("delete", kv -> kv.delete(B));
        recorder.record(
                "delete prev", kv -> kv.delete(C, deleteOptions().withPrevKV(true).build()));
        recorder.record(
                "delete prefix",
                kv ->
                        kv.delete(
                                bytes("p/"),
                                deleteOptions().isPrefix(true).withPrevKV(true).build()));
        recorder.record("delete all", kv -> kv.delete(A, deleteOptions().withRange(ZERO).build()));
        recorder.record("put after", kv -> kv.put(A, bytes("new")));
        recorder.record("get after", kv -> kv.get(A, getOptions().withRange(ZERO).build()));
    }

    private static void recordCompactions(ResponseRecorder recorder) {
        for (long revision : new long[] {5, 5, 4, 1000, 6}) {
            recorder.record("compact " + revision, kv -> kv.compact(revision));
        }
        CompactOption physicalCompaction =
                CompactOption.builder().withCompactPhysical(true).build();
        recorder.record("compact physical", kv -> kv.compact(7, physicalCompaction));
        recorder.record("get at 6", kv -> kv.get(A, getOptions().withRevision(6).build()));
        recorder.record("get at 7", kv -> kv.get(A, getOptions().withRevision(7).build()));
        recorder.record(
                "txn at 6",
                kv -> kv.txn().Then(Op.get(A, getOptions().withRevision(6).build())).commit());
    }

    private static GetOption.Builder getOptions() {
        return GetOption.builder();
    }

    private static PutOption.Builder putOptions() {
        return PutOption.builder();
    }

    private static DeleteOption.Builder deleteOptions() {
        return DeleteOption.builder();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Sends requests one at a time and records one line for each. */
    private static final class ResponseRecorder {
        private static final int TIMEOUT_SECONDS = 60;

        private final KV kv;
        private final List<String> lines = new ArrayList<>();

        ResponseRecorder(KV kv) {
            this.kv = kv;
        }

        void record(String label, Function<KV, CompletableFuture<? extends Response>> call) {
            String response;
            try {
                response = format(call.apply(kv).get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
            } catch (ExecutionException e) {
                response = "failed: " + e.getCause().getMessage();
            } catch (Exception e) {
                throw new AssertionError(label, e);
            }
            lines.add(label + ": " + response);
        }

        private static String format(Response response) {
            String details =
                    switch (response) {
                        case PutResponse put ->
                                put.hasPrevKv() ? "prev " + format(put.getPrevKv()) : "";
                        case GetResponse get ->
                                "%s more=%s count=%d"
                                        .formatted(
                                                format(get.getKvs()), get.isMore(), get.getCount());
                        case DeleteResponse delete ->
                                delete.getDeleted() + " prev " + format(delete.getPrevKvs());
                        case TxnResponse txn ->
                                "%s puts %s gets %s deletes %s txns %s"
                                        .formatted(
                                                txn.isSucceeded(),
                                                formatAll(txn.getPutResponses()),
                                                formatAll(txn.getGetResponses()),
                                                formatAll(txn.getDeleteResponses()),
                                                formatAll(txn.getTxnResponses()));
                        default -> "";
                    };
            return "revision %d %s".formatted(response.getHeader().getRevision(), details);
        }

        private static List<String> formatAll(List<? extends Response> responses) {
            return responses.stream().map(ResponseRecorder::format).toList();
        }

        private static List<String> format(List<KeyValue> kvs) {
            return kvs.stream().map(ResponseRecorder::format).toList();
        }

        private static String format(KeyValue kv) {
            return "%s=%s (create %d, mod %d, version %d, lease %d)"
                    .formatted(
                            toHex(kv.getKey()),
                            toHex(kv.getValue()),
                            kv.getCreateRevision(),
                            kv.getModRevision(),
                            kv.getVersion(),
                            kv.getLease());
        }

        private static String toHex(ByteSequence bytes) {
            return java.util.HexFormat.of().formatHex(bytes.getBytes());
        }
    }
}
