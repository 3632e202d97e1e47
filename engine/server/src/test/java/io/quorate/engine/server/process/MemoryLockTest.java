package io.quorate.engine.server.process;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.server.ConfigException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

@Tag("FL-13")
class MemoryLockTest {
    private static final String LIMIT =
            "Max locked memory         %s              %s     bytes     ";

    @Test
    void finiteLimitIsRejectedWithRemediation() {
        ConfigException rejected =
                assertThrows(ConfigException.class, () -> check("8388608", "00000000a80425fb"));
        assertTrue(rejected.getMessage().contains("locked memory is limited to 8388608 bytes"));
        assertTrue(rejected.getMessage().contains("LimitMEMLOCK=infinity"));
    }

    @Test
    void unlimitedOrCapabilityIsAccepted() {
        check("unlimited", "0000000000000000");
        check("8388608", "0000000000004000");
    }

    private static void check(String limit, String capabilities) {
        MemoryLock.checkLimit(
                List.of("Max file size             1 1 bytes", LIMIT.formatted(limit, limit)),
                List.of("Name:\tjava", "CapEff:\t" + capabilities));
    }
}
