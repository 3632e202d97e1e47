package io.quorate.etcdctl.util;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a command end in order on Ctrl-C or SIGTERM, instead of dying on the spot. {@code Main} ends
 * the process by halting it, so the hook below runs for signals only.
 */
public final class Signals {
    private static final int GRACE_SECONDS = 30;

    private Signals() {}

    /**
     * Runs {@code action} when a signal comes, and then gives the command's own thread time to end
     * the process with its exit code.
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
