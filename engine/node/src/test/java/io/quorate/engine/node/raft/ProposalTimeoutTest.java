package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.proposal.TimeoutClassifier;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Tests which cause a follower reports for a proposal that timed out. */
final class ProposalTimeoutTest {
    private static final NodeConfig CONFIG = TestMember.CONFIG;
    private static final long ELECTED_AT_SECONDS = 100;

    private final StateWriter state =
            StateWriter.open(
                    new MemoryStorageProvider()
                            .openState(TestStorageEnv.forDirectory(Path.of("unused"))));

    @AfterEach
    void close() {
        state.close();
    }

    /** The election timeout is one second. No connection time means that there is no connection. */
    @ParameterizedTest
    @CsvSource({
        "97,  0,   TIMEOUT",
        "99,  0,   TIMEOUT_LEADER_FAILURE",
        "101, 0,   TIMEOUT",
        "101, 102, TIMEOUT_CONNECTION_LOST",
        "101,    , TIMEOUT_CONNECTION_LOST",
    })
    @Tag("SE-24")
    @Tag("ER-49")
    @Tag("ER-50")
    @Tag("ER-51")
    void causeDependsOnElectionAndConnectionToLeader(
            long proposedAtSeconds, Long connectedAtSeconds, EtcdError expected) {
        var raftState =
                new LocalRaftState(
                        1,
                        ConfState.EMPTY,
                        new LogPosition(0, 0),
                        new NodeMetrics(new MetricRegistry()),
                        () -> nanos(ELECTED_AT_SECONDS));
        raftState.setLeader(2, false);
        OptionalLong connectedSince =
                connectedAtSeconds == null
                        ? OptionalLong.empty()
                        : OptionalLong.of(nanos(connectedAtSeconds));
        long deadline = nanos(proposedAtSeconds) + CONFIG.requestTimeout().toNanos();
        var validator =
                new ReconfigValidator(
                        CONFIG.settings(),
                        1,
                        false,
                        state,
                        Optional.of(_ -> connectedSince),
                        () -> false,
                        () -> deadline);
        assertEquals(
                expected, new TimeoutClassifier(CONFIG, raftState, validator).classify(deadline));
    }

    private static long nanos(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }
}
