package io.quorate.engine.raft.confchange;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.raft.Transcript;
import io.quorate.engine.raft.TranscriptGroup;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.tracker.ActiveConfig;
import io.quorate.engine.raft.tracker.ConfigUpdate;
import io.quorate.engine.raft.tracker.ProgressTracker;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/** Tests the results, validation and encoding of configuration changes. */
public class ConfChangeTest {
    /** A configuration under test. Each transcript command advances the last index by one. */
    public static final class Fixture {
        private final ProgressTracker tracker = new ProgressTracker(10, 0);
        private long lastIndex;

        ActiveConfig membership() {
            return tracker.membership();
        }

        ConfChanger changer() {
            return new ConfChanger(tracker, lastIndex);
        }

        void switchTo(ConfigUpdate result) {
            tracker.switchTo(result);
        }

        /**
         * Runs a transcript command: {@code simple}, {@code enter-joint autoleave=B} or {@code
         * leave-joint}.
         */
        public String run(Transcript.Command command) {
            var steps = parseSteps(command.input());
            try {
                switchTo(
                        switch (command.name()) {
                            case "simple" -> changer().simple(steps);
                            case "enter-joint" ->
                                    changer().enterJoint(command.flag("autoleave"), steps);
                            case "leave-joint" -> changer().leaveJoint();
                            default -> throw new AssertionError("unknown command");
                        });
            } catch (ConfChanger.InvalidChangeException e) {
                return e.getMessage() + "\n";
            } finally {
                lastIndex++;
            }
            var text = new StringBuilder(membership() + "\n");
            for (var member : tracker.members()) {
                text.append(Long.toUnsignedString(member.id)).append(": ");
                text.append(member).append('\n');
            }
            return text.toString();
        }

        String applySimpleChange(String steps) throws ConfChanger.InvalidChangeException {
            switchTo(changer().simple(parseSteps(steps)));
            return membership().toString();
        }

        String enterJoint(String steps) throws ConfChanger.InvalidChangeException {
            switchTo(changer().enterJoint(true, parseSteps(steps)));
            return membership().toString();
        }

        String leaveJoint() throws ConfChanger.InvalidChangeException {
            switchTo(changer().leaveJoint());
            return membership().toString();
        }
    }

    private static List<ConfChange.Step> parseSteps(String text) {
        return Arrays.stream(text.strip().split(" +"))
                .filter(token -> !token.isEmpty())
                .map(TranscriptGroup::parseStep)
                .toList();
    }

    private final Fixture fixture = new Fixture();

    @Test
    void simpleChangeAffectsAtMostOneVoter() throws Exception {
        assertEquals("voters=(1)", fixture.applySimpleChange("v1"));
        assertEquals("voters=(1 2)", fixture.applySimpleChange("v2"));
        assertEquals("voters=(1 2) learners=(3)", fixture.applySimpleChange("l3"));
        assertEquals("voters=(1 2 3)", fixture.applySimpleChange("v3"));
        assertEquals("voters=(1 2) learners=(3)", fixture.applySimpleChange("l3"));
        assertEquals("voters=(1 2)", fixture.applySimpleChange("r3"));
        assertThrows(
                ConfChanger.InvalidChangeException.class, () -> fixture.applySimpleChange("v4 v5"));
        assertThrows(
                ConfChanger.InvalidChangeException.class, () -> fixture.applySimpleChange("v4 r1"));
        assertEquals("voters=(1 2)", fixture.membership().toString());
    }

    @Test
    void cannotRemoveOrDemoteLastVoter() throws Exception {
        fixture.applySimpleChange("v1");
        assertThrows(
                ConfChanger.InvalidChangeException.class, () -> fixture.applySimpleChange("r1"));
        assertThrows(
                ConfChanger.InvalidChangeException.class, () -> fixture.applySimpleChange("l1"));
    }

    @Test
    void jointChangeMayAffectSeveralVoters() throws Exception {
        fixture.applySimpleChange("v1");
        assertEquals("voters=(2 3)&&(1) autoleave", fixture.enterJoint("r1 v2 v3"));
        assertThrows(
                ConfChanger.InvalidChangeException.class, () -> fixture.applySimpleChange("v4"));
        assertThrows(ConfChanger.InvalidChangeException.class, () -> fixture.enterJoint("v4"));
        assertEquals("voters=(2 3)", fixture.leaveJoint());
        assertThrows(ConfChanger.InvalidChangeException.class, fixture::leaveJoint);
    }

    @Test
    void demotedVoterVotesUntilJointConfigIsLeft() throws Exception {
        fixture.applySimpleChange("v1");
        fixture.applySimpleChange("v2");
        assertEquals("voters=(1)&&(1 2) learners_next=(2) autoleave", fixture.enterJoint("l2"));
        assertEquals("voters=(1) learners=(2)", fixture.leaveJoint());
    }

    @Test
    void noOpChangeLeavesVotersUnchanged() throws Exception {
        fixture.applySimpleChange("v1");
        var change = ConfChange.single(5, ConfChange.Kind.REMOVE_NODE, 1, new byte[0]).asNoOp();
        fixture.switchTo(ConfChanger.apply(trackerOf(fixture), 1, change));
        assertEquals("voters=(1)", fixture.membership().toString());
    }

    private static ProgressTracker trackerOf(Fixture target) {
        return target.tracker;
    }

    @Test
    void everyMembershipCanBeRestored() throws Exception {
        var random = new Random(3);
        for (int run = 0; run < 500; run++) {
            var target = new Fixture();
            target.applySimpleChange("v1");
            for (int i = 0; i < 12; i++) applyRandomChange(target, random);
            var conf = target.membership().toConfState();
            var restoredTracker = new ProgressTracker(10, 0);
            ConfChanger.restore(restoredTracker, 5, conf);
            assertEquals(conf, restoredTracker.membership().toConfState());
            assertEquals(target.membership(), restoredTracker.membership());
        }
    }

    private static void applyRandomChange(Fixture target, Random random) {
        var steps = new ArrayList<ConfChange.Step>();
        var kinds = ConfChange.Kind.values();
        for (int n = 1 + random.nextInt(3); n > 0; n--) {
            steps.add(
                    new ConfChange.Step(
                            kinds[random.nextInt(kinds.length)], 1 + random.nextLong(5)));
        }
        try {
            target.switchTo(
                    switch (random.nextInt(3)) {
                        case 0 -> target.changer().simple(steps);
                        case 1 -> target.changer().enterJoint(random.nextBoolean(), steps);
                        default -> target.changer().leaveJoint();
                    });
        } catch (ConfChanger.InvalidChangeException e) {
            // A rejected change has no effect; only the results of the others are checked.
        }
    }

    @Test
    void stepsAndTransitionDetermineJointConsensus() {
        var auto = ConfChange.Transition.AUTO;
        var singleStep = new ConfChange(auto, parseSteps("v1"), new byte[0]);
        assertFalse(singleStep.entersJoint() || singleStep.leavesJoint());
        var twoSteps = new ConfChange(auto, parseSteps("v1 v2"), new byte[0]);
        assertTrue(twoSteps.entersJoint() && twoSteps.autoLeave());
        var explicitChange =
                new ConfChange(ConfChange.Transition.JOINT_EXPLICIT, parseSteps("v1"), new byte[0]);
        assertTrue(explicitChange.entersJoint() && !explicitChange.autoLeave());
        assertTrue(new ConfChange(auto, List.of(), new byte[0]).leavesJoint());
    }

    // ---- encoding

    @Test
    void confChangeMatchesProtobufEncoding() {
        var change =
                ConfChange.single(
                        300, ConfChange.Kind.ADD_LEARNER_NODE, 0x8e9e05c52164694dL, new byte[] {7});
        var bytes = ConfChangeCodec.encode(change);
        assertEquals("08ac02100318cdd2918bd2b881cf8e01220107", HexFormat.of().formatHex(bytes));
        var decoded = ConfChangeCodec.decode(EntryType.CONF_CHANGE, bytes);
        assertEquals(300, decoded.id());
        assertEquals(change.steps(), decoded.steps());
        assertArrayEquals(new byte[] {7}, decoded.context());
        assertEquals(EntryType.CONF_CHANGE, decoded.encoding());
    }

    @Test
    void confChangeV2MatchesProtobufEncoding() {
        var change =
                new ConfChange(
                        ConfChange.Transition.JOINT_EXPLICIT,
                        parseSteps("v1 r2"),
                        "ctx".getBytes(UTF_8));
        var bytes = ConfChangeCodec.encode(change);
        assertEquals("080212021001120408011002" + "1a03637478", HexFormat.of().formatHex(bytes));
        var decoded = ConfChangeCodec.decode(EntryType.CONF_CHANGE_V2, bytes);
        assertEquals(change.transition(), decoded.transition());
        assertEquals(change.steps(), decoded.steps());
        assertArrayEquals("ctx".getBytes(UTF_8), decoded.context());
    }

    @Test
    void leaveJointEncodesAsEmptyData() {
        assertEquals(0, ConfChangeCodec.encode(ConfChange.LEAVE_JOINT).length);
        assertTrue(ConfChangeCodec.decode(EntryType.CONF_CHANGE_V2, new byte[0]).leavesJoint());
    }

    @Test
    void unknownFieldsAreSkipped() {
        // Field 9 is a varint, 10 is length-delimited, and 11 and 12 have fixed sizes.
        var unknownFields =
                HexFormat.of().parseHex("4805" + "520201ff" + "5d01020304" + "610102030405060708");
        var knownFields =
                ConfChangeCodec.encode(
                        ConfChange.single(1, ConfChange.Kind.ADD_NODE, 2, new byte[0]));
        var encoded = Arrays.copyOf(unknownFields, unknownFields.length + knownFields.length);
        System.arraycopy(knownFields, 0, encoded, unknownFields.length, knownFields.length);
        assertEquals(
                parseSteps("v2"), ConfChangeCodec.decode(EntryType.CONF_CHANGE, encoded).steps());
    }

    @Test
    void rejectsMalformedData() {
        var validEncoding =
                ConfChangeCodec.encode(
                        ConfChange.single(1, ConfChange.Kind.ADD_NODE, 2, new byte[] {1, 2, 3}));
        for (int length : List.of(1, 3, 5, validEncoding.length - 1)) {
            assertThrows(
                    IllegalArgumentException.class,
                    () ->
                            ConfChangeCodec.decode(
                                    EntryType.CONF_CHANGE, Arrays.copyOf(validEncoding, length)));
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> ConfChangeCodec.decode(EntryType.CONF_CHANGE, new byte[] {0x10, 9}));
        assertThrows(
                IllegalArgumentException.class,
                () -> ConfChangeCodec.decode(EntryType.NORMAL, new byte[0]));
    }

    @Test
    void rejectsChangeThatEntryTypeCannotEncode() {
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        new ConfChange(
                                ConfChange.Transition.AUTO,
                                parseSteps("v1 v2"),
                                new byte[0],
                                0,
                                EntryType.CONF_CHANGE));
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        new ConfChange(
                                ConfChange.Transition.AUTO,
                                parseSteps("v1"),
                                new byte[0],
                                5,
                                EntryType.CONF_CHANGE_V2));
    }
}
