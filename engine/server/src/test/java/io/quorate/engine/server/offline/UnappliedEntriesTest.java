package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

class UnappliedEntriesTest {
    @Test
    void killedMemberCausesAWarningUntilItHasBeenRestarted(@TempDir Path directory)
            throws Exception {
        Path crashed = directory.resolve("crashed");
        try (var member = new LiveMember(directory.resolve("data"), "file")) {
            member.put("a", "1");
            member.copyAsCrashed(crashed);
        }
        String warning = findWarning(crashed).orElseThrow();
        assertTrue(warning.startsWith("the result omits the last "), warning);

        try (var member = new LiveMember(crashed, "file")) {
            assertEquals("1", member.get("a"));
        }
        assertEquals(Optional.empty(), findWarning(crashed));
    }

    private static Optional<String> findWarning(Path dataDir) throws IOException {
        try (var state = OfflineState.open(dataDir, Optional.empty(), Map.of(), Duration.ZERO)) {
            return UnappliedEntries.findWarning(
                    dataDir, state.store(), ServerConfig.Storage.of("file"));
        }
    }
}
