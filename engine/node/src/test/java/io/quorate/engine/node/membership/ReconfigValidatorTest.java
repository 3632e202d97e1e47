package io.quorate.engine.node.membership;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.settings.ClusteringSettings.STRICT_RECONFIG_CHECK;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.raft.RaftRole;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RaftStatus.ProgressStatus;
import io.quorate.engine.raft.SoftState;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Tests the boundary conditions of etcd's reconfiguration checks, as evaluated by member 1. */
final class ReconfigValidatorTest {
    private static final long NOW = Duration.ofHours(1).toNanos();
    private static final long LONG_AGO = NOW - Duration.ofSeconds(5).toNanos();
    private static final long JUST_NOW = LONG_AGO + 1;

    private final StateWriter state =
            StateWriter.open(
                    new MemoryStorageProvider()
                            .openState(TestStorageEnv.forDirectory(Path.of("unused"))));
    private final Map<Long, Long> connectedSinceNanos = new HashMap<>();
    private final Map<Long, ProgressStatus> progress = new TreeMap<>();
    private long index;
    private boolean alone;

    @AfterEach
    void close() {
        state.close();
    }

    // ---- add

    @Test
    @Tag("RC-01")
    void singleMemberClusterMayAddOneUnstartedVoter() {
        addStartedMember(1);
        assertEquals(Optional.empty(), validateAdd(false));
        addUnstartedMember(2);
        assertEquals(Optional.of(EtcdError.NOT_ENOUGH_STARTED), validateAdd(false));
    }

    @Test
    @Tag("RC-01")
    @Tag("RC-02")
    void addRequiresStartedQuorumOfNewSize() {
        addStartedMember(1);
        addStartedMember(2);
        addUnstartedMember(3);
        connect(LONG_AGO, 2, 3);
        // Two started members of four are not a quorum.
        assertEquals(Optional.of(EtcdError.NOT_ENOUGH_STARTED), validateAdd(false));
        addStartedMember(3);
        assertEquals(Optional.empty(), validateAdd(false));
        addUnstartedMember(4);
        connect(LONG_AGO, 4);
        // Three started members of five are a quorum.
        assertEquals(Optional.empty(), validateAdd(false));
    }

    @Test
    @Tag("RC-04")
    @Tag("T16")
    void addRequiresQuorumConnectedForFiveSeconds() {
        for (long id = 1; id <= 3; id++) addStartedMember(id);
        connect(LONG_AGO, 2);
        // Two healthy members of four are not a quorum.
        assertEquals(Optional.of(EtcdError.UNHEALTHY_CLUSTER), validateAdd(false));
        connect(JUST_NOW, 3);
        assertEquals(Optional.of(EtcdError.UNHEALTHY_CLUSTER), validateAdd(false));
        assertEquals(Optional.of(EtcdError.UNHEALTHY_CLUSTER), validateAdd(true));
        connect(LONG_AGO, 3);
        assertEquals(Optional.empty(), validateAdd(false));
        addStartedMember(4);
        // Three healthy members of five are a quorum, although member 4 is disconnected.
        assertEquals(Optional.empty(), validateAdd(false));
    }

    @Test
    @Tag("RC-06")
    void addEnforcesLearnerLimit() {
        addStartedMember(1);
        assertEquals(Optional.empty(), validateAdd(true));
        apply(new Command.MemberAdd(member(2, true)));
        assertEquals(Optional.of(EtcdError.TOO_MANY_LEARNERS), validateAdd(true));
        assertEquals(Optional.empty(), validateAdd(false), "the limit does not apply to voters");
    }

    @Test
    void duplicateLearnerIsNotRejectedByLearnerLimit() {
        addStartedMember(1);
        apply(new Command.MemberAdd(member(2, true)));
        Member learnerWithSamePeerUrls =
                new Member(99, "", member(1, false).peerUrls(), List.of(), true);
        assertEquals(
                Optional.empty(),
                validate(validator(true), new Command.MemberAdd(learnerWithSamePeerUrls)));
        assertEquals(
                Optional.empty(),
                validate(validator(true), new Command.MemberAdd(member(2, true))));
    }

    // ---- remove

    @Test
    @Tag("RC-03")
    void removeRequiresStartedQuorumOfRemainingMembers() {
        addStartedMember(1);
        addStartedMember(2);
        addUnstartedMember(3);
        connect(LONG_AGO, 2);
        // One started member of two is not a quorum. The unstarted member may be removed.
        assertEquals(Optional.of(EtcdError.NOT_ENOUGH_STARTED), validateRemove(2));
        assertEquals(Optional.empty(), validateRemove(3));
    }

    @Test
    @Tag("RC-03")
    void removeIsRejectedIfItBreaksActiveQuorum() {
        for (long id = 1; id <= 3; id++) addStartedMember(id);
        connect(LONG_AGO, 2);
        // Only members 1 and 2 are active; removing either would leave one active member, but the
        // quorum is two.
        assertEquals(Optional.of(EtcdError.UNHEALTHY_CLUSTER), validateRemove(2));
        assertEquals(Optional.of(EtcdError.UNHEALTHY_CLUSTER), validateRemove(1), "itself");
        assertEquals(Optional.empty(), validateRemove(3), "a disconnected member may be removed");
        connect(JUST_NOW, 3);
        assertEquals(
                Optional.of(EtcdError.UNHEALTHY_CLUSTER),
                validateRemove(3),
                "a member that has just connected is not healthy yet");
        connect(LONG_AGO, 3);
        assertEquals(Optional.empty(), validateRemove(2));
        assertEquals(Optional.empty(), validateRemove(1));
    }

    @Test
    @Tag("RC-03")
    void learnerCanAlwaysBeRemoved() {
        addStartedMember(1);
        addStartedMember(2);
        apply(new Command.MemberAdd(member(3, true)));
        assertEquals(Optional.empty(), validateRemove(3));
        connect(LONG_AGO, 2, 3);
        assertEquals(Optional.empty(), validateRemove(3));
    }

    // ---- promote

    @Test
    @Tag("RC-05")
    @Tag("RC-07")
    @Tag("CL-10")
    void promoteRequiresNinetyPercentOfLogAndStartedQuorum() {
        addStartedMember(1);
        addUnstartedMember(2);
        addUnstartedMember(3);
        apply(new Command.MemberAdd(member(4, true)));
        setMatchIndex(1, 100);
        setMatchIndex(4, 89);
        assertEquals(Optional.of(EtcdError.LEARNER_NOT_READY), validatePromote(4));
        setMatchIndex(4, 90);
        // After the promotion, this member and the learner would be only two started voters of
        // four.
        assertEquals(Optional.of(EtcdError.NOT_ENOUGH_STARTED), validatePromote(4));
        addStartedMember(2);
        assertEquals(Optional.empty(), validatePromote(4));
        assertEquals(Optional.of(EtcdError.MEMBER_NOT_FOUND), validatePromote(5));
        progress.clear();
        assertEquals(Optional.of(EtcdError.NOT_LEADER), validatePromote(4));
    }

    @Test
    @Tag("FL-51")
    void unsafeChangesPassWithoutStrictCheck() {
        addStartedMember(1);
        addUnstartedMember(2);
        apply(new Command.MemberAdd(member(4, true)));
        setMatchIndex(1, 100);
        setMatchIndex(4, 100);
        ReconfigValidator lenientValidator = validator(false);
        assertEquals(
                Optional.empty(),
                validate(lenientValidator, new Command.MemberAdd(member(9, false))));
        assertEquals(Optional.empty(), validate(lenientValidator, new Command.MemberRemove(1)));
        assertEquals(Optional.empty(), validate(lenientValidator, new Command.MemberPromote(4)));
    }

    // ---- helpers

    private Optional<EtcdError> validateAdd(boolean learner) {
        return validate(validator(true), new Command.MemberAdd(member(99, learner)));
    }

    private Optional<EtcdError> validateRemove(long id) {
        return validate(validator(true), new Command.MemberRemove(id));
    }

    private Optional<EtcdError> validatePromote(long id) {
        return validate(validator(true), new Command.MemberPromote(id));
    }

    private Optional<EtcdError> validate(ReconfigValidator validator, Command change) {
        CompletableFuture<Void> result =
                validator.validate(change, () -> CompletableFuture.completedFuture(raftStatus()));
        assertTrue(result.isDone());
        if (result.isCompletedExceptionally()) return Optional.of(errorOf(result));
        await(result);
        return Optional.empty();
    }

    private ReconfigValidator validator(boolean strict) {
        return new ReconfigValidator(
                Configuration.DEFAULT.with(STRICT_RECONFIG_CHECK, strict),
                1,
                false,
                state,
                Optional.of(this::connectedSince),
                () -> alone,
                () -> NOW);
    }

    private OptionalLong connectedSince(long id) {
        Long since = connectedSinceNanos.get(id);
        return since == null ? OptionalLong.empty() : OptionalLong.of(since);
    }

    private RaftStatus raftStatus() {
        return new RaftStatus(
                1,
                new HardState(1, 1, 1),
                new SoftState(1, RaftRole.LEADER),
                1,
                ConfState.EMPTY,
                progress,
                0);
    }

    private void setMatchIndex(long id, long match) {
        progress.put(
                id,
                new ProgressStatus(
                        match, match + 1, "StateReplicate", true, id == 4, false, 0, 0, false));
    }

    private void connect(long since, long... ids) {
        for (long id : ids) connectedSinceNanos.put(id, since);
    }

    private void addUnstartedMember(long id) {
        apply(new Command.MemberAdd(member(id, false)));
    }

    private void addStartedMember(long id) {
        if (state.membership().members().stream().noneMatch(member -> member.id() == id)) {
            addUnstartedMember(id);
        }
        apply(new Command.MemberAttributes(id, "m" + id, List.of("http://client:" + id)));
    }

    private void apply(Command command) {
        state.apply(command, new LogPosition(++index, 1));
    }

    private static Member member(long id, boolean isLearner) {
        return new Member(id, "", List.of("http://member:" + id), List.of(), isLearner);
    }
}
