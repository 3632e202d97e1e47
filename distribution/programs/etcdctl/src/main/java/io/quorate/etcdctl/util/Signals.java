package io.quorate.etcdctl.util;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a command shut down gracefully on SIGINT or SIGTERM. {@code Main} exits with {@link
 * Runtime#halt}, so the shutdown hook runs only for signals.
 */
public final class Signals {
    private static final int GRACE_SECONDS = 30;

    private Signals() {}

    /**
     * Runs {@code action} on a signal, then gives the command's thread up to 30 seconds to exit
     * with its own code.
     */
    public static void onTermination(Runnable action) {
        Thread hook =
                new Thread(
                        () -> {
                            action.run();
                            try {
                                new CountDownLatch(1).await(GRACE_SECONDS, TimeUnit.SECONDS);
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            }
                        },
                        "etcdctl-signal");
        Runtime.getRuntime().addShutdownHook(hook);
    }
}
