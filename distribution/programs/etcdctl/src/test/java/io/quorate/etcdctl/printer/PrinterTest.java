package io.quorate.etcdctl.printer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.AuthRoleGetResponse;
import io.quorate.api.proto.AuthUserListResponse;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.MemberPromoteResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.KeyRanges;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.function.Consumer;

/** Tests the output formats. The expected output was recorded from etcdctl 3.7.3. */
final class PrinterTest {
    private static final ResponseHeader HEADER =
            ResponseHeader.newBuilder()
                    .setClusterId(0xfedcba9876543210L)
                    .setMemberId(0xabc)
                    .setRevision(5)
                    .setRaftTerm(2)
                    .build();

    private static String captureOutput(String format, boolean hex, Consumer<Printer> action) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(new ByteArrayInputStream(new byte[0]), out, out);
        action.accept(Printer.of(format, hex, terminal));
        terminal.flush();
        return Latin1Strings.of(out.toByteArray());
    }

    private static KeyValue keyValue(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(KeyRanges.fromLatin1(key))
                .setValue(KeyRanges.fromLatin1(value))
                .setCreateRevision(3)
                .setModRevision(5)
                .setVersion(2)
                .setLease(0x1f)
                .build();
    }

    private static final RangeResponse RANGE_RESPONSE =
            RangeResponse.newBuilder()
                    .setHeader(HEADER)
                    .addKvs(keyValue("foo", "\u00ff\"b"))
                    .setCount(1)
                    .build();

    @Test
    @Tag("CT-09")
    void fieldsFormatQuotesValuesAndSupportsHexIds() {
        assertEquals(
                """
                "ClusterID" : 18364758544493064720
                "MemberID" : 2748
                "Revision" : 5
                "RaftTerm" : 2
                "Key" : "foo"
                "CreateRevision" : 3
                "ModRevision" : 5
                "Version" : 2
                "Value" : "\\xff\\"b"
                "Lease" : 31
                "More" : false
                "Count" : 1
                """,
                captureOutput("fields", false, printer -> printer.get(RANGE_RESPONSE)));
        String hexOutput = captureOutput("fields", true, printer -> printer.get(RANGE_RESPONSE));
        assertEquals(
                "\"ClusterID\" : fedcba9876543210", hexOutput.lines().findFirst().orElseThrow());
        assertEquals(1, hexOutput.lines().filter("\"Lease\" : 000000000000001f"::equals).count());
    }

    @Test
    @Tag("CT-10")
    @Tag("CT-20")
    void simpleFormatPrintsRawOrHexBytes() {
        assertEquals(
                "foo\n\u00ff\"b\n",
                captureOutput("simple", false, printer -> printer.get(RANGE_RESPONSE)));
        assertEquals(
                "\u00ff\"b\n",
                captureOutput("simple", false, printer -> printer.getValuesOnly(RANGE_RESPONSE)));
        assertEquals(
                "\\x66\\x6f\\x6f\n\\xff\\x22\\x62\n",
                captureOutput("simple", true, printer -> printer.get(RANGE_RESPONSE)));
        ExitException exit =
                assertThrows(
                        ExitException.class,
                        () ->
                                captureOutput(
                                        "json",
                                        false,
                                        printer -> printer.getValuesOnly(RANGE_RESPONSE)));
        assertEquals(128, exit.code());
    }

    @Test
    @Tag("CT-08")
    void leaseJsonMatchesGoClientTypes() {
        var grantResponse =
                LeaseGrantResponse.newBuilder().setHeader(HEADER).setID(7).setTTL(9).build();
        String header =
                "\"cluster_id\":18364758544493064720,\"member_id\":2748,\"revision\":5,\"raft_term\":2";
        assertEquals(
                "{" + header + ",\"ID\":7,\"TTL\":9,\"Error\":\"\"}\n",
                captureOutput("json", false, printer -> printer.grant(grantResponse)));
        var expiredLease =
                LeaseTimeToLiveResponse.newBuilder().setHeader(HEADER).setID(7).setTTL(-1);
        assertEquals(
                "{" + header + ",\"id\":7,\"ttl\":-1,\"granted-ttl\":0,\"keys\":null}\n",
                captureOutput(
                        "json", false, printer -> printer.timeToLive(expiredLease.build(), true)));
        var noLeases = LeaseLeasesResponse.newBuilder().setHeader(HEADER).build();
        assertEquals(
                "{" + header + ",\"leases\":[]}\n",
                captureOutput("json", false, printer -> printer.leases(noLeases)));
        assertEquals(
                Latin1Strings.of(HEADER.toByteArray()),
                captureOutput("protobuf", false, printer -> printer.grant(grantResponse)));
    }

    @Test
    @Tag("CT-34")
    void timeToLiveShowsRemainingTtlOrExpiry() {
        var activeLease =
                LeaseTimeToLiveResponse.newBuilder()
                        .setID(0x1f)
                        .setGrantedTTL(60)
                        .setTTL(58)
                        .addKeys(ByteString.copyFromUtf8("a"))
                        .addKeys(ByteString.copyFromUtf8("b"))
                        .build();
        assertEquals(
                "lease 000000000000001f granted with TTL(60s), remaining(58s), attached keys([a"
                        + " b])\n",
                captureOutput("simple", false, printer -> printer.timeToLive(activeLease, true)));
        var expiredLease = LeaseTimeToLiveResponse.newBuilder().setID(0x1f).setTTL(-1).build();
        assertEquals(
                "lease 000000000000001f already expired\n",
                captureOutput("simple", false, printer -> printer.timeToLive(expiredLease, false)));
    }

    @Test
    @Tag("CT-32")
    @Tag("CT-33")
    @Tag("CT-35")
    @Tag("CT-36")
    void leaseIdsArePrintedAsSixteenHexDigits() {
        var grant = LeaseGrantResponse.newBuilder().setID(31).setTTL(9).build();
        var renewal = LeaseKeepAliveResponse.newBuilder().setID(31).setTTL(9).build();
        var leases = LeaseLeasesResponse.newBuilder().addLeases(LeaseStatus.newBuilder().setID(31));
        assertEquals(
                """
                lease 000000000000001f granted with TTL(9s)
                lease 000000000000001f keepalived with TTL(9)
                found 1 leases
                000000000000001f
                lease 000000000000001f revoked
                """,
                captureOutput(
                        "simple",
                        false,
                        printer -> {
                            printer.grant(grant);
                            printer.keepAlive(renewal);
                            printer.leases(leases.build());
                            printer.revoke(31, LeaseRevokeResponse.getDefaultInstance());
                        }));
    }

    @Test
    @Tag("CT-22")
    void deletePrintsCountAndPreviousKeys() {
        var response =
                DeleteRangeResponse.newBuilder()
                        .setDeleted(1)
                        .addAllPrevKvs(RANGE_RESPONSE.getKvsList())
                        .build();
        assertEquals(
                "1\nfoo\n\u00ff\"b\n",
                captureOutput("simple", false, printer -> printer.delete(response)));
    }

    @Test
    @Tag("CT-39")
    void promotionNamesMemberAndCluster() {
        var response = MemberPromoteResponse.newBuilder().setHeader(HEADER).build();
        assertEquals(
                "Member              abc promoted in cluster fedcba9876543210\n",
                captureOutput("simple", false, printer -> printer.memberPromote(0xabc, response)));
    }

    @Test
    @Tag("CT-27")
    void watchJsonMatchesGoClientType() {
        var response =
                WatchResponse.newBuilder()
                        .setHeader(HEADER)
                        .setWatchId(3)
                        .addEvents(
                                Event.newBuilder()
                                        .setType(Event.EventType.DELETE)
                                        .setKv(
                                                KeyValue.newBuilder()
                                                        .setKey(KeyRanges.fromLatin1("w"))
                                                        .setModRevision(30)))
                        .build();
        assertEquals(
                "{\"Header\":{\"cluster_id\":18364758544493064720,\"member_id\":2748,\"revision\":5,"
                        + "\"raft_term\":2},\"Events\":[{\"type\":1,\"kv\":{\"key\":\"dw==\","
                        + "\"mod_revision\":30}}],\"CompactRevision\":0,\"Canceled\":false,\"Created\":false,\"CancelReason\":\"\"}\n",
                captureOutput("json", false, printer -> printer.watch(response)));
        assertEquals(
                "DELETE\nw\n\n",
                captureOutput("simple", false, printer -> printer.watch(response)));
    }

    @Test
    @Tag("CT-38")
    void memberIdsArePrintedInHex() {
        var addResponse =
                MemberAddResponse.newBuilder()
                        .setHeader(HEADER)
                        .setMember(Member.newBuilder().setID(0xabc).setIsLearner(true))
                        .addMembers(Member.newBuilder().setID(0xabc).addPeerURLs("http://<h>"))
                        .build();
        assertEquals(
                "Member              abc added as learner to cluster fedcba9876543210\n",
                captureOutput("simple", false, printer -> printer.memberAdd(addResponse)));
        assertEquals(
                "{\"header\":{\"cluster_id\":\"fedcba9876543210\",\"member_id\":\"abc\",\"revision\":5,"
                        + "\"raft_term\":2},\"member\":{\"ID\":\"abc\",\"isLearner\":true},\"members\":[{\"ID\":\"abc\",\"peerURLs\":[\"http://\\u003ch\\u003e\"]}]}\n",
                captureOutput("json", true, printer -> printer.memberAdd(addResponse)));
    }

    @Test
    @Tag("CT-41")
    void statusIncludesPercentageNotInUse() {
        var status =
                new EndpointResults.Status(
                        "h:1",
                        StatusResponse.newBuilder()
                                .setHeader(HEADER)
                                .setVersion("3.7.3")
                                .setStorageVersion("3.7.0")
                                .setDbSize(20480)
                                .setDbSizeInUse(16384)
                                .setDbSizeQuota(2147483648L)
                                .setLeader(0xabc)
                                .setRaftTerm(2)
                                .setRaftIndex(4)
                                .setRaftAppliedIndex(4)
                                .build());
        assertEquals(
                "h:1, abc, 3.7.3, 3.7.0, 20 kB, 16 kB, 20%, 2.1 GB, true, false, 2, 4, 4, , ,"
                        + " false\n",
                captureOutput("simple", false, printer -> printer.status(List.of(status))));
        assertEquals("null\n", captureOutput("json", false, printer -> printer.status(List.of())));
    }

    @Test
    @Tag("CT-40")
    void healthIsPrintedInSimpleAndJsonFormats() {
        var healthyResults = List.of(new EndpointResults.Health("h:1", true, "1ms", ""));
        assertEquals(
                "h:1 is healthy: successfully committed proposal: took = 1ms\n",
                captureOutput("simple", false, printer -> printer.health(healthyResults)));
        var unhealthyResults =
                List.of(
                        new EndpointResults.Health(
                                "h:1", false, "1ms", "context deadline exceeded"));
        assertEquals(
                "h:1 is unhealthy: failed to commit proposal: context deadline exceeded\n",
                captureOutput("simple", false, printer -> printer.health(unhealthyResults)));
        assertEquals(
                "[{\"endpoint\":\"h:1\",\"health\":false,\"took\":\"1ms\",\"error\":\"context"
                        + " deadline exceeded\"}]\n",
                captureOutput("json", false, printer -> printer.health(unhealthyResults)));
    }

    @Test
    @Tag("CT-46")
    void alarmsUseProtobufTextFormat() {
        var alarms =
                AlarmResponse.newBuilder()
                        .addAlarms(
                                AlarmMember.newBuilder()
                                        .setMemberID(-1)
                                        .setAlarm(AlarmType.NOSPACE))
                        .build();
        assertEquals(
                "memberID:18446744073709551615 alarm:NOSPACE\n",
                captureOutput("simple", false, printer -> printer.alarm(alarms)));
    }

    @Test
    @Tag("CT-55")
    void permissionsAreGroupedByReadAndWrite() {
        var role =
                AuthRoleGetResponse.newBuilder()
                        .addPerm(permission(Permission.Type.READWRITE, "\0", "\0"))
                        .addPerm(permission(Permission.Type.READ, "a", "b"))
                        .addPerm(permission(Permission.Type.WRITE, "k", ""))
                        .build();
        assertEquals(
                """
                Role r
                KV Read:
                \t[\0, <open ended>
                \t[a, b) (prefix a)
                KV Write:
                \t[\0, <open ended>
                \tk
                """,
                captureOutput("simple", false, printer -> printer.roleGet("r", role)));
        assertEquals(
                """
                Role root
                KV Read:
                \t[, <open ended>
                KV Write:
                \t[, <open ended>
                """,
                captureOutput(
                        "simple",
                        false,
                        printer ->
                                printer.roleGet("root", AuthRoleGetResponse.getDefaultInstance())));
    }

    private static Permission permission(Permission.Type type, String key, String end) {
        return Permission.newBuilder()
                .setPermType(type)
                .setKey(KeyRanges.fromLatin1(key))
                .setRangeEnd(KeyRanges.fromLatin1(end))
                .build();
    }

    @Test
    @Tag("CT-07")
    void unsupportedResponseTypeFailsWithExitCodeFour() {
        for (String format : List.of("table", "fields")) {
            ExitException exit =
                    assertThrows(
                            ExitException.class,
                            () ->
                                    captureOutput(
                                            format,
                                            false,
                                            printer ->
                                                    printer.userList(
                                                            AuthUserListResponse
                                                                    .getDefaultInstance())));
            assertEquals(4, exit.code());
            assertEquals(format + " not supported as output format", exit.getMessage());
        }
        var putResponse = PutResponse.newBuilder().setHeader(HEADER).build();
        assertEquals(
                Latin1Strings.of(putResponse.toByteArray()),
                captureOutput("protobuf", false, printer -> printer.put(putResponse)));
    }
}
