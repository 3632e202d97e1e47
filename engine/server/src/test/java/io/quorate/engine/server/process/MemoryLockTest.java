package io.quorate.engine.server.process;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

class MemoryLockTest {
    private static final String LIMIT_LINE_FORMAT =
            "Max locked memory         %s              %s     bytes     ";

    @Test
    @Tag("FL-13")
    void finiteLimitIsRejectedWithRemediation() {
        ConfigException thrown =
                assertThrows(
                        ConfigException.class,
                        () -> checkMemlockLimit("8388608", "00000000a80425fb"));
        assertTrue(thrown.getMessage().contains("locked memory is limited to 8388608 bytes"));
        assertTrue(thrown.getMessage().contains("LimitMEMLOCK=infinity"));
    }

    @Test
    void unlimitedMemlockOrIpcLockCapabilityIsAccepted() {
        checkMemlockLimit("unlimited", "0000000000000000");
        checkMemlockLimit("8388608", "0000000000004000");
    }

    private static void checkMemlockLimit(String limit, String capabilities) {
        MemoryLock.checkLimit(
                List.of(
                        "Max file size             1 1 bytes",
                        LIMIT_LINE_FORMAT.formatted(limit, limit)),
                List.of("Name:\tjava", "CapEff:\t" + capabilities));
    }
}
