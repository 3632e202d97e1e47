package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.PluginFailureException.Reason;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;

@Timeout(60)
class PluginInvokerTest {
    private static final Duration NEVER = Duration.ofHours(1);

    @Test
    void callRunsOnPlatformThread() {
        try (var invoker = new PluginInvoker("test", "acme", NEVER, 1)) {
            assertFalse(invoker.invoke("op", () -> Thread.currentThread().isVirtual()).join());
        }
    }

    @Test
    void exceptionErrorAndNullFailOnlyTheirOwnCall() {
        List<Callable<String>> defects =
                List.of(
                        () -> null,
                        () -> {
                            throw new IOException("secret");
                        },
                        () -> {
                            throw new NoClassDefFoundError("secret");
                        },
                        () -> {
                            throw new StackOverflowError();
                        });
        try (var invoker = new PluginInvoker("test", "acme", NEVER, 1)) {
            for (Callable<String> defect : defects) {
                PluginFailureException failure = failure(invoker.invoke("op", defect));
                assertEquals(Reason.FAILED, failure.reason());
                assertEquals("test plugin \"acme\" failed", failure.getMessage());
                assertEquals("ok", invoker.invoke("op", () -> "ok").join());
            }
        }
    }

    @Test
    void hungCallIsInterruptedAndKeepsItsPermitUntilItReturns() throws Exception {
        var interrupted = new CountDownLatch(1);
        var gate = new Semaphore(0);
        try (var invoker = new PluginInvoker("test", "acme", Duration.ofMillis(500), 1)) {
            Callable<String> hang =
                    () -> {
                        try {
                            gate.acquire();
                        } catch (InterruptedException e) {
                            interrupted.countDown();
                            gate.acquireUninterruptibly();
                            Thread.currentThread().interrupt();
                        }
                        return "late";
                    };
            assertEquals(Reason.TIMED_OUT, failure(invoker.invoke("op", hang)).reason());
            // A call that times out before its thread starts never runs, and is repeated.
            while (!interrupted.await(1, TimeUnit.SECONDS)) failure(invoker.invoke("op", hang));
            assertEquals(Reason.OVERLOADED, failure(invoker.invoke("op", () -> "ok")).reason());

            gate.release();
            Boolean sawInterrupt = null;
            while (sawInterrupt == null) {
                sawInterrupt =
                        invoker.invoke("op", Thread::interrupted).exceptionally(_ -> null).join();
            }
            assertFalse(sawInterrupt);
        }
    }

    @Test
    void burstWaitsForPermitInBoundedQueue() {
        var gate = new CompletableFuture<String>();
        try (var invoker = new PluginInvoker("test", "acme", NEVER, 2)) {
            List<CompletableFuture<String>> calls = new ArrayList<>();
            for (int i = 0; i < 2 + PluginInvoker.MAX_QUEUED_CALLS; i++) {
                calls.add(invoker.invoke("op", gate::get));
            }
            assertEquals(Reason.OVERLOADED, failure(invoker.invoke("op", gate::get)).reason());
            gate.complete("ok");
            calls.forEach(call -> assertEquals("ok", call.join()));
        }
    }

    @Test
    void closeFailsRunningQueuedAndLaterCalls() {
        var gate = new CompletableFuture<String>();
        var invoker = new PluginInvoker("test", "acme", NEVER, 1);
        var running = invoker.invoke("op", gate::join);
        var queued = invoker.invoke("op", gate::join);
        invoker.close();
        for (var call : List.of(running, queued, invoker.invoke("op", gate::join))) {
            assertEquals(Reason.OVERLOADED, failure(call).reason());
        }
        gate.complete("late");
    }

    @Test
    void repeatedFailuresAreLoggedOnceWithPluginName() {
        List<String> records = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger(PluginInvoker.class.getName());
        logger.setFilter(record -> !records.add(List.of(record.getParameters()).toString()));
        try (var invoker = new PluginInvoker("test", "acme", NEVER, 1)) {
            for (int i = 0; i < 3; i++) failure(invoker.invoke("op", () -> null));
        } finally {
            logger.setFilter(null);
        }
        assertEquals(1, records.size(), records::toString);
        assertTrue(records.getFirst().contains("acme"), records::toString);
    }

    private static PluginFailureException failure(CompletableFuture<?> call) {
        return assertInstanceOf(
                PluginFailureException.class,
                assertThrows(CompletionException.class, call::join).getCause());
    }
}
