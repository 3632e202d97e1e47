package io.quorate.engine.server.automation;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.node.automation.PeerStatus.LogState;
import io.quorate.engine.node.automation.PeerStatus.RestorePlan;
import io.quorate.engine.node.automation.PendingMember;
import io.quorate.engine.node.automation.Volume.JoinState;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.state.model.Member;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Round trips and fuzz targets for the responses and files of automatic membership. */
class AutomationJsonFuzzTest {
    private static final PendingMember PENDING_MEMBER =
            new PendingMember("a\"é", "http://a:2380", Long.MIN_VALUE);
    private static final Formation EMPTY =
            new Formation(
                    List.of(PENDING_MEMBER, new PendingMember("b", "http://b:2380", 1)),
                    Optional.empty());
    private static final Formation RESTORED =
            new Formation(
                    List.of(PENDING_MEMBER),
                    Optional.of(new RestorePoint(2, "history", Long.MAX_VALUE)));
    private static final ExistingCluster CLUSTER =
            new ExistingCluster(
                    -1,
                    List.of(
                            new Member(
                                    1,
                                    "a",
                                    List.of("http://a:2380"),
                                    List.of("http://a:2379"),
                                    false),
                            new Member(-2, "", List.of("http://b:2380"), List.of(), true)));
    private static final List<Origin> ORIGINS =
            List.of(
                    new Origin.Founded(EMPTY),
                    new Origin.Founded(RESTORED),
                    new Origin.Adopted(4),
                    new Origin.Joined(CLUSTER, 3));
    private static final List<JoinState> JOIN_STATES =
            List.of(
                    new JoinState(-5, List.of()),
                    new JoinState(6, List.of("http://b:1", "http://a:1")));
    private static final RestorePlan PLAN = new RestorePlan("2//0", "history");
    private static final List<PeerStatus> STATUSES =
            List.of(
                    new PeerStatus.Waiting(
                            PENDING_MEMBER, true, 0, Optional.empty(), Optional.empty()),
                    new PeerStatus.Waiting(
                            PENDING_MEMBER, false, 2, Optional.of(RESTORED), Optional.of(PLAN)),
                    new PeerStatus.Running(
                            "http://a:2380",
                            -2,
                            CLUSTER,
                            true,
                            7,
                            5,
                            Optional.empty(),
                            false,
                            true,
                            new LogState(
                                    3, new EntryId(2, 9), false, Optional.of(new EntryId(1, 7))),
                            Optional.of(PLAN)),
                    new PeerStatus.Running(
                            "http://a:2380",
                            1,
                            CLUSTER,
                            false,
                            0,
                            0,
                            Optional.of(ORIGINS.getLast()),
                            true,
                            false,
                            new LogState(0, new EntryId(0, 0), true),
                            Optional.empty()));

    @Test
    void everyValueSurvivesARoundTrip() {
        assertEquals(STATUSES, statusSeeds().stream().map(AutomationJson::readStatus).toList());
        assertEquals(ORIGINS, originSeeds().stream().map(AutomationJson::readOrigin).toList());
        assertEquals(
                JOIN_STATES, joinStateSeeds().stream().map(AutomationJson::readJoinState).toList());
    }

    @Test
    void storedFormatIsReadAndUnknownFieldsAreIgnored() {
        assertEquals(
                new JoinState(-1, List.of("u")),
                AutomationJson.readJoinState(
                        json("{'nonce':'ffffffffffffffff','proposedUrls':['u'],'later':[{}]}")));
        assertEquals(
                new Origin.Founded(
                        new Formation(
                                List.of(new PendingMember("a", "u", 16)),
                                Optional.of(new RestorePoint(1, "h", 2)))),
                AutomationJson.readOrigin(
                        json(
                                "{'founded':{'founders':[{'name':'a','peerUrl':'u','nonce':'10'}],'restorePoint':{'restoreId':'1','history':'h','index':'2','revisionBump':'3'}}}")));
        assertEquals(
                new Origin.Joined(
                        new ExistingCluster(
                                10, List.of(new Member(11, "", List.of("u"), List.of(), true))),
                        0),
                AutomationJson.readOrigin(
                        json(
                                "{'joined':{'id':'a','members':[{'id':'b','name':'','peerUrls':['u'],'clientUrls':[],'learner':true}]},'restoreId':'0'}")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "[]",
                "{}",
                "{",
                "{}{}",
                "{'candidate':null,'founded':1,'nonce':1}",
                "{'nonce':'10000000000000000','proposedUrls':[]}",
                "{'nonce':'1','proposedUrls':[null]}",
                "{'founded':{'founders':[[]]}}"
            })
    void malformedInputIsRejected(String text) {
        assertRejectedByAllReaders(json(text));
    }

    @Test
    void truncatedOrDeeplyNestedInputIsRejected() {
        String status = new String(statusSeeds().getLast(), UTF_8);
        for (int length = 0; length < status.length(); length++) {
            assertRejectedByAllReaders(status.substring(0, length).getBytes(UTF_8));
        }
        assertRejectedByAllReaders(json("[".repeat(1 << 20)));
    }

    private static void assertRejectedByAllReaders(byte[] input) {
        assertThrows(IllegalArgumentException.class, () -> AutomationJson.readStatus(input));
        assertThrows(IllegalArgumentException.class, () -> AutomationJson.readOrigin(input));
        assertThrows(IllegalArgumentException.class, () -> AutomationJson.readJoinState(input));
    }

    private static byte[] json(String singleQuoted) {
        return singleQuoted.replace('\'', '"').getBytes(UTF_8);
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void status(byte[] input) {
        assertStable(input, AutomationJson::readStatus, AutomationJsonFuzzTest::write);
    }

    static List<byte[]> statusSeeds() {
        return STATUSES.stream().map(AutomationJsonFuzzTest::write).toList();
    }

    private static byte[] write(PeerStatus status) {
        return AutomationJson.write(status, Map.of("transport", "tcp"));
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void origin(byte[] input) {
        assertStable(input, AutomationJson::readOrigin, AutomationJson::write);
    }

    static List<byte[]> originSeeds() {
        return ORIGINS.stream().map(AutomationJson::write).toList();
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void joinState(byte[] input) {
        assertStable(input, AutomationJson::readJoinState, AutomationJson::write);
    }

    static List<byte[]> joinStateSeeds() {
        return JOIN_STATES.stream().map(AutomationJson::write).toList();
    }

    /** Asserts that whatever is accepted can be written and read again. */
    private static <T> void assertStable(
            byte[] input, Function<byte[], T> reader, Function<T, byte[]> writer) {
        T value = reader.apply(input);
        byte[] json = assertDoesNotThrow(() -> writer.apply(value));
        assertArrayEquals(json, assertDoesNotThrow(() -> writer.apply(reader.apply(json))));
    }
}
