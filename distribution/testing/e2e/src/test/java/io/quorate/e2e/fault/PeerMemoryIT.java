package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Acts as the etcd leader of a member that has the lowest supported memory limit. */
@Tag("ci")
final class PeerMemoryIT {
    private static final int MSG_APP = 3;
    private static final long LEADER_ID = 0xe1;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void transactionWithVeryManyOperationsIsAppliedAndReplayed() throws Exception {
        Member member =
                members.create(
                        "small",
                        Binaries.quorate(),
                        "--memory-limit=256MiB",
                        "--transport=rafthttp");
        member.start();
        ByteString key = ByteString.copyFromUtf8("k");
        RequestOp range =
                RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key))
                        .build();
        RequestOp nested =
                RequestOp.newBuilder()
                        .setRequestTxn(
                                TxnRequest.newBuilder()
                                        .addAllSuccess(Collections.nCopies(700, range)))
                        .build();
        // Just below the largest --max-request-bytes for this limit.
        TxnRequest.Builder txn =
                TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(640, nested));
        txn.addSuccessBuilder().setRequestPut(PutRequest.newBuilder().setKey(key));

        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            replicate(http, member, InternalRaftRequest.newBuilder().setTxn(txn).build());
            for (int start = 0; start < 2; start++) {
                while (number(status(http, member), "revision") < 2) {
                    assertTrue(member.isAlive(), member::diagnostics);
                }
                member.kill();
                if (start == 0) member.start();
            }
        }
    }

    private static void replicate(HttpClient http, Member member, InternalRaftRequest request)
            throws Exception {
        String status = status(http, member);
        long term = number(status, "raftTerm");
        long index = number(status, "raftIndex");
        var entry =
                UnknownFieldSet.newBuilder()
                        .mergeVarintField(2, (int) term + 1)
                        .mergeVarintField(3, (int) index + 1)
                        .mergeLengthDelimitedField(4, request.toByteString());
        var append =
                UnknownFieldSet.newBuilder()
                        .mergeVarintField(1, MSG_APP)
                        .addField(
                                2,
                                UnknownFieldSet.Field.newBuilder()
                                        .addVarint(number(status, "member_id"))
                                        .build())
                        .mergeVarintField(3, (int) LEADER_ID)
                        .mergeVarintField(4, (int) term + 1)
                        .mergeVarintField(5, (int) term)
                        .mergeVarintField(6, (int) index)
                        .mergeLengthDelimitedField(7, entry.build().toByteString())
                        .mergeVarintField(8, (int) index + 1);
        HttpRequest post =
                HttpRequest.newBuilder(URI.create(member.peerUrl() + "/raft"))
                        .header("X-Etcd-Cluster-ID", Long.toHexString(number(status, "cluster_id")))
                        .header("X-Server-Version", "3.7.0")
                        .header("X-Server-From", Long.toHexString(LEADER_ID))
                        .header("X-PeerURLs", "http://127.0.0.1:1")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(append.build().toByteArray()))
                        .build();
        assertEquals(204, http.send(post, HttpResponse.BodyHandlers.discarding()).statusCode());
    }

    private static String status(HttpClient http, Member member) throws Exception {
        String endpoint = member.endpoint().replaceFirst("^(http://)?", "http://");
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(endpoint + "/v3/maintenance/status"))
                        .POST(HttpRequest.BodyPublishers.ofString("{}"))
                        .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    private static long number(String json, String name) {
        Matcher matcher = Pattern.compile('"' + name + "\":\"(\\d+)").matcher(json);
        assertTrue(matcher.find(), json);
        return Long.parseUnsignedLong(matcher.group(1));
    }
}
