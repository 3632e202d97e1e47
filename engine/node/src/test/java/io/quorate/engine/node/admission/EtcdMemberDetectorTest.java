package io.quorate.engine.node.admission;

import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.node.testing.TestMember.putCommand;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.TestStorage;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.Verdict;
import io.quorate.spi.storage.LogPosition;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** Tests the gate of member 1 in a cluster of three at protocol version 0. */
class EtcdMemberDetectorTest {
    /** The result of a write that reaches the proposer. */
    private static final EtcdError PROPOSED = EtcdError.TIMEOUT;

    private final StateWriter state =
            StateWriter.open(new MemoryStorageProvider().openState(TestStorage.env(null)));
    // A peer without an entry does not respond.
    private final Map<Long, Boolean> runsEtcd = new HashMap<>();
    private final AdmissionGate gate =
            new AdmissionGate(
                    state,
                    new EtcdMemberDetector(1, state, this::probe),
                    CompletableFuture::allOf,
                    (_, _, _) -> CompletableFuture.failedFuture(PROPOSED.exception()));
    private final AdmissionChain chain =
            new AdmissionChain(
                    new LinkedHashMap<String, AdmissionController>(
                            Map.of("p", _ -> Verdict.accept())),
                    Duration.ofMinutes(1),
                    new MetricRegistry());

    @BeforeEach
    void startCluster() {
        state.setEtcdSettings(EtcdApplySettings.DEFAULT);
        for (long id = 1; id <= 3; id++) {
            var member = new Member(id, "", List.of("http://p" + id + ":2380"), List.of(), false);
            apply(new Command.MemberAdd(member));
        }
        gate.enable(chain);
    }

    @AfterEach
    void close() {
        chain.close();
    }

    @Test
    void versionZeroWithoutEtcdRefusesNothing() {
        runsEtcd.put(2L, false);
        assertEquals(PROPOSED, writeAfterProbe());
    }

    @Test
    void writesAreRefusedUntilTheEtcdMemberIsReplaced() {
        runsEtcd.put(3L, true);
        assertEquals(EtcdError.ADMISSION_FAILED, writeAfterProbe());
        assertEquals(
                PROPOSED,
                errorOf(
                        gate.propose(
                                ProposalValidator.validate(new Command.LeaseRevoke(7)),
                                Caller.ANONYMOUS,
                                "",
                                Requester.INTERNAL)));
        runsEtcd.clear();
        assertEquals(EtcdError.ADMISSION_FAILED, writeAfterProbe());
        runsEtcd.put(3L, false);
        assertEquals(PROPOSED, writeAfterProbe());
    }

    @Test
    void removalOrALaterVersionEndsTheRefusalAtOnce() {
        runsEtcd.put(3L, true);
        assertEquals(EtcdError.ADMISSION_FAILED, writeAfterProbe());
        apply(new Command.MemberRemove(3));
        assertEquals(PROPOSED, write());
        runsEtcd.put(2L, true);
        assertEquals(EtcdError.ADMISSION_FAILED, writeAfterProbe());
        apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(ClusterProtocol.LATEST)));
        assertEquals(PROPOSED, write());
    }

    private CompletableFuture<Boolean> probe(Member peer) {
        return runsEtcd.containsKey(peer.id())
                ? CompletableFuture.completedFuture(runsEtcd.get(peer.id()))
                : CompletableFuture.failedFuture(new IOException("connection refused"));
    }

    private EtcdError writeAfterProbe() {
        for (int i = 0; i < EtcdMemberDetector.PROBE_INTERVAL_TICKS; i++) gate.tick();
        return write();
    }

    private EtcdError write() {
        return errorOf(
                gate.propose(
                        ProposalValidator.validate(putCommand("a", "1")),
                        Caller.ANONYMOUS,
                        "",
                        Requester.INTERNAL));
    }

    private void apply(Command command) {
        state.apply(command, new LogPosition(state.applied().index() + 1, 1));
    }
}
