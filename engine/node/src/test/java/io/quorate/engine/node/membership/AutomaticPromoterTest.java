package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.raft.RaftStatus;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;

class AutomaticPromoterTest {
    @ParameterizedTest
    @CsvSource({
        "100, true, true, false, true",
        "99, true, true, false, false",
        "100, false, true, false, false",
        "100, true, false, false, false",
        "100, true, true, true, false"
    })
    void onlyARespondingLearnerThatHasCaughtUpIsPromoted(
            long match, boolean active, boolean learner, boolean replica, boolean promoted) {
        var progress =
                new RaftStatus.ProgressStatus(
                        match, match + 1, "StateReplicate", active, learner, false, 0, 0, false);
        var status = new RaftStatus(1, null, null, 0, null, Map.of(2L, progress), 0);
        assertEquals(
                promoted,
                AutomaticPromoter.findReadyLearner(status, 100, _ -> replica).isPresent());
    }
}
