package io.quorate.api.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.proto.DowngradeInfo;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class EtcdctlJsonTest {
    private static final ResponseHeader HEADER =
            ResponseHeader.newBuilder()
                    .setClusterId(Long.parseUnsignedLong("17368989521238926805"))
                    .setMemberId(Long.parseUnsignedLong("17628310501313495538"))
                    .setRevision(4)
                    .setRaftTerm(2)
                    .build();

    private static KeyValue keyValue() {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("a"))
                .setCreateRevision(3)
                .setModRevision(3)
                .setVersion(1)
                .setValue(ByteString.copyFromUtf8("1"))
                .build();
    }

    // The expected strings were recorded from etcdctl and etcd 3.7.3.

    @Test
    @Tag("CT-08")
    void writesIntegersAsNumbersAndOmitsDefaults() {
        var response =
                RangeResponse.newBuilder().setHeader(HEADER).addKvs(keyValue()).setCount(1).build();
        assertEquals(
                "{\"header\":{\"cluster_id\":17368989521238926805,\"member_id\":17628310501313495538,"
                        + "\"revision\":4,\"raft_term\":2},\"kvs\":[{\"key\":\"YQ==\","
                        + "\"create_revision\":3,\"mod_revision\":3,\"version\":1,\"value\":\"MQ==\"}],"
                        + "\"count\":1}",
                toJson(response));
    }

    @Test
    @Tag("CT-08")
    void keepsEmptyMessagesAndProtoFieldNames() {
        var status =
                StatusResponse.newBuilder()
                        .setVersion("3.7.3")
                        .setDbSize(20480)
                        .setDowngradeInfo(DowngradeInfo.getDefaultInstance())
                        .build();
        assertEquals(
                "{\"version\":\"3.7.3\",\"dbSize\":20480,\"downgradeInfo\":{}}", toJson(status));
        var members =
                MemberListResponse.newBuilder()
                        .addMembers(
                                Member.newBuilder()
                                        .setID(7)
                                        .setName("<m&1>")
                                        .addPeerURLs("http://h"))
                        .build();
        assertEquals(
                "{\"members\":[{\"ID\":7,\"name\":\"\\u003cm\\u00261\\u003e\",\"peerURLs\":[\"http://h\"]}]}",
                toJson(members));
    }

    @Test
    @Tag("CT-08")
    void wrapsTransactionResponses() {
        var txn =
                TxnResponse.newBuilder()
                        .setSucceeded(true)
                        .addResponses(
                                ResponseOp.newBuilder()
                                        .setResponsePut(
                                                PutResponse.newBuilder()
                                                        .setHeader(
                                                                ResponseHeader.newBuilder()
                                                                        .setRevision(4))))
                        .addResponses(ResponseOp.getDefaultInstance())
                        .build();
        assertEquals(
                "{\"succeeded\":true,\"responses\":[{\"Response\":{\"response_put\":{\"header\":{\"revision\":4}}}},"
                        + "{\"Response\":{}}]}",
                toJson(txn));
    }

    @Test
    @Tag("CT-08")
    void writesEnumsAsNumbers() {
        Event deleteEvent = Event.newBuilder().setType(Event.EventType.DELETE).build();
        assertEquals("{\"type\":1}", toJson(deleteEvent));
    }

    private static String toJson(Message message) {
        JsonWriter json = JsonWriter.goCompatible();
        EtcdctlJson.write(message, json);
        return json.toString();
    }
}
