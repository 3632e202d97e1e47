package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GuardedStoreTest {
    private final CompletableFuture<Void> entered = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    private final MapStore faulty =
            new MapStore() {
                @Override
                public void put(String name, byte[] content) {
                    entered.complete(null);
                    released.join();
                }

                @Override
                public void delete(String name) {
                    throw new NoClassDefFoundError("Missing");
                }

                @Override
                public void close() {
                    released.join();
                }
            };

    @AfterEach
    void release() {
        released.complete(null);
    }

    private static String failureOfPut(GuardedStore store) {
        return assertThrows(IOException.class, () -> store.put("a", new byte[1])).getMessage();
    }

    @Test
    void hungCallsTimeOutAndTheirNumberIsBounded() {
        try (var store = new GuardedStore(faulty, Duration.ofMillis(1), _ -> {})) {
            for (int i = 0; i < GuardedStore.MAX_CALLS; i++) {
                assertTrue(failureOfPut(store).contains("did not respond within"));
            }
            assertEquals("the backup store has not responded to 8 requests", failureOfPut(store));
        }
    }

    @Test
    void errorBecomesAnIoExceptionAndFreesItsSlot() {
        try (var store = new GuardedStore(faulty, Duration.ofHours(1), _ -> {})) {
            for (int i = 0; i <= GuardedStore.MAX_CALLS; i++) {
                assertEquals(
                        "the backup store plugin failed: java.lang.NoClassDefFoundError: Missing",
                        assertThrows(IOException.class, () -> store.delete("a")).getMessage());
            }
        }
    }

    @Test
    void closeEndsAHungCall() {
        var store = new GuardedStore(faulty, Duration.ofHours(1), _ -> {});
        var _ = entered.thenRunAsync(store::close);
        assertEquals("the member is stopping", failureOfPut(store));
        assertEquals("the member is stopping", failureOfPut(store));
    }
}
