package io.quorate.cli.system;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.quorate.api.common.LogFields;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Terminates the process with the signal that triggered its graceful shutdown, as etcd does. The
 * JVM would instead exit with status 143, which service managers treat as a failure.
 */
public final class SignalExit {
    /** The names of the JDK's signal handler threads, with the Linux signal numbers. */
    private static final Map<String, Integer> SIGNAL_BY_THREAD_NAME =
            Map.of("SIGHUP handler", 1, "SIGINT handler", 2, "SIGTERM handler", 15);

    /** The time that the other shutdown hooks have left, such as those of a plugin's libraries. */
    private static final Duration HOOK_TIMEOUT = Duration.ofSeconds(10);

    private static final int SIGNAL_STATUS_BASE = 128;

    private SignalExit() {}

    /**
     * Makes the exit that is in progress raise the received signal again. Call this at the end of
     * the program's shutdown hook. The JVM first waits up to 10 seconds for its other hooks, and
     * deletes the files that are registered with {@link java.io.File#deleteOnExit}, such as
     * extracted native libraries. If the signal cannot be raised, the exit status encodes it.
     */
    public static void reraise() {
        Optional<Integer> receivedSignal =
                Thread.getAllStackTraces().keySet().stream()
                        .map(thread -> SIGNAL_BY_THREAD_NAME.get(thread.getName()))
                        .filter(signal -> signal != null)
                        .findFirst();
        if (receivedSignal.isEmpty()) return;
        int signal = receivedSignal.get();
        try {
            // A signal's default action cannot kill PID 1, so container tools expect exit code 0.
            if (ProcessHandle.current().pid() == 1) {
                callAtExit("_exit", 0);
            } else {
                restoreDefaultAction(signal);
                callAtExit("raise", signal);
            }
        } catch (Throwable e) {
            LogFields.logger("io.quorate.cli")
                    .log(System.Logger.Level.DEBUG, "failed to re-raise the shutdown signal", e);
        }
        Thread.ofPlatform().daemon().name("exit-timeout").start(() -> haltAfterTimeout(signal));
    }

    private static void haltAfterTimeout(int signal) {
        try {
            Thread.sleep(HOOK_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(SIGNAL_STATUS_BASE + signal);
    }

    /** Replaces the JVM's handler with {@code SIG_DFL}, the null pointer. */
    private static void restoreDefaultAction(int signal) throws Throwable {
        function("signal", FunctionDescriptor.of(ADDRESS, JAVA_INT, ADDRESS))
                .invoke(signal, MemorySegment.NULL);
    }

    /**
     * Registers a C function that takes an {@code int} with the C library's {@code exit}, which is
     * the JVM's last step. Unlike {@code atexit}, {@code __cxa_atexit} passes an argument.
     */
    private static void callAtExit(String name, int argument) throws Throwable {
        function("__cxa_atexit", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, ADDRESS))
                .invoke(symbol(name), MemorySegment.ofAddress(argument), MemorySegment.NULL);
    }

    @SuppressWarnings("restricted") // the launch scripts list this module in --enable-native-access
    private static MethodHandle function(String name, FunctionDescriptor descriptor) {
        return Linker.nativeLinker().downcallHandle(symbol(name), descriptor);
    }

    private static MemorySegment symbol(String name) {
        return Linker.nativeLinker().defaultLookup().findOrThrow(name);
    }
}
