package io.quorate.engine.simulator;

import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Verifies that the simulator detects known bugs. {@code -Dsimulator.bugSeeds=N} runs N seeds for
 * each bug and prints how many detect it; {@code -Dsimulator.bugs=NAME,NAME} selects the bugs.
 */
class InjectedBugTest {
    private static final int SEEDS = Integer.getInteger("simulator.bugSeeds", 0);
    private static final List<String> SELECTED_BUGS =
            Arrays.stream(System.getProperty("simulator.bugs", "").split(","))
                    .filter(name -> !name.isEmpty())
                    .toList();
    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    static {
        LOGGER.setLevel(Level.OFF);
    }

    /** Bugs that are detected within a few seeds, and therefore run in every build. */
    private static final Set<InjectedBug> QUICKLY_DETECTED_BUGS =
            EnumSet.of(
                    InjectedBug.ACK_BEFORE_FSYNC,
                    InjectedBug.READ_BEFORE_APPLY,
                    InjectedBug.CANCELLED_PROPOSAL_SUBMITTED,
                    InjectedBug.READ_AT_THE_COMMIT_INDEX,
                    InjectedBug.RENEWAL_IGNORES_UNAPPLIED_REVOCATION,
                    InjectedBug.JOINER_REJECTS_ITS_EARLIER_STATE,
                    InjectedBug.SILENCE_COUNTS_AS_CONSENT,
                    InjectedBug.LOG_COMPACTED_BEFORE_STATE_IS_DURABLE);

    private static final int MAX_SEEDS = 2_000;
    private static final long EVENTS = Long.getLong("simulator.events", 20_000);

    @TempDir private Path tempDir;

    static Collection<InjectedBug> selectedBugs() {
        if (!SELECTED_BUGS.isEmpty()) {
            return SELECTED_BUGS.stream().map(InjectedBug::valueOf).toList();
        }
        return SEEDS > 0 ? EnumSet.allOf(InjectedBug.class) : QUICKLY_DETECTED_BUGS;
    }

    @ParameterizedTest
    @MethodSource("selectedBugs")
    void simulatorDetectsBug(InjectedBug bug) throws IOException {
        Mutant mutant = bug.inject(tempDir);
        if (SEEDS > 0) {
            printDetectionRate(bug, mutant);
            return;
        }
        Optional<String> violation = Optional.empty();
        for (long seed = 1; seed <= MAX_SEEDS && violation.isEmpty(); seed++) {
            violation = mutant.run(seed, EVENTS);
            if (violation.isPresent()) {
                System.out.printf("%s: seed %d: %s%n", bug, seed, violation.get());
            }
        }
        assertFalse(violation.isEmpty(), "no seed detected " + bug);
    }

    /** Most bugs are injected only on request, so their edits could become stale unnoticed. */
    @ParameterizedTest
    @EnumSource
    void editsApplyToTheSources(InjectedBug bug) throws IOException {
        for (Mutant.Edit edit : bug.edits()) edit.mutatedSource();
    }

    private static void printDetectionRate(InjectedBug bug, Mutant mutant) {
        Map<String, Integer> countByViolation = new TreeMap<>();
        int detectionCount = 0;
        long firstDetectingSeed = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            Optional<String> violation = mutant.run(seed, EVENTS);
            if (violation.isPresent()) {
                detectionCount++;
                firstDetectingSeed = firstDetectingSeed == 0 ? seed : firstDetectingSeed;
                countByViolation.merge(
                        violation
                                .get()
                                .replaceAll(
                                        "[\\s\\S]*?failed: |[:\\n][\\s\\S]*| [0-9a-f]*[0-9].*", ""),
                        1,
                        Integer::sum);
            }
        }
        System.out.printf(
                "%s: %d of %d seeds, first %d: %s%n",
                bug, detectionCount, SEEDS, firstDetectingSeed, countByViolation);
    }
}
