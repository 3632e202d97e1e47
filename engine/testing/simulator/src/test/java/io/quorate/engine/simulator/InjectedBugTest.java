package io.quorate.engine.simulator;

import static org.junit.jupiter.api.Assertions.fail;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Verifies that the simulator detects known bugs. {@code -Dsimulator.bugs} is {@code all}, or a
 * comma-separated list of names.
 */
class InjectedBugTest {
    private static final String SELECTED_BUGS =
            System.getProperty(
                    "simulator.bugs",
                    String.join(
                            ",",
                            "ACK_BEFORE_FSYNC",
                            "READ_BEFORE_APPLY",
                            "CANCELLED_PROPOSAL_SUBMITTED",
                            "READ_AT_THE_COMMIT_INDEX",
                            "RENEWAL_IGNORES_UNAPPLIED_REVOCATION",
                            "JOINER_REJECTS_ITS_EARLIER_STATE",
                            "SILENCE_COUNTS_AS_CONSENT",
                            "LOG_COMPACTED_BEFORE_STATE_IS_DURABLE",
                            "CLAIM_OUTLIVES_ITS_RELEASE",
                            "TIMELINE_ADOPTED_WITHOUT_A_CHECK",
                            "FOLLOWER_COMMITS_UNSYNCED_ENTRIES"));
    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    static {
        LOGGER.setLevel(Level.OFF);
    }

    private static final int MAX_SEEDS = 2_000;
    private static final long EVENTS = 20_000;

    @TempDir private Path tempDir;

    static Collection<InjectedBug> selectedBugs() {
        if (SELECTED_BUGS.equals("all")) return EnumSet.allOf(InjectedBug.class);
        return Arrays.stream(SELECTED_BUGS.split(",")).map(InjectedBug::valueOf).toList();
    }

    /**
     * A change to the engine can change what a seed does, so the search continues after the
     * recorded one.
     */
    @ParameterizedTest
    @Tag("scaled")
    @MethodSource("selectedBugs")
    void simulatorDetectsBug(InjectedBug bug) throws IOException {
        Mutant mutant = bug.inject(tempDir);
        for (long seed = bug.seed(); seed < bug.seed() + MAX_SEEDS; seed++) {
            Optional<String> violation = mutant.run(seed, EVENTS);
            if (violation.isEmpty()) continue;
            System.out.printf(
                    "%s: seed %d%s: %s%n",
                    bug,
                    seed,
                    seed == bug.seed() ? "" : " (record it in InjectedBug)",
                    violation.get().lines().findFirst().orElse(""));
            // The control: without the bug, the same seed violates nothing.
            Simulation.run(bug.scenario(), seed, EVENTS);
            return;
        }
        fail("no seed detected " + bug);
    }

    /**
     * Most bugs are injected only in the nightly tier, so their edits could become stale unnoticed.
     */
    @ParameterizedTest
    @EnumSource
    void editsApplyToTheSources(InjectedBug bug) throws IOException {
        for (Mutant.Edit edit : bug.edits()) edit.mutatedSource();
    }
}
