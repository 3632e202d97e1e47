package io.quorate.cli.system;

import io.quorate.api.common.LogFields;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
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

    private static final Duration RECORDING_TIMEOUT = Duration.ofSeconds(10);

    private SignalExit() {}

    /**
     * Raises the received signal again, which terminates the process. Call this at the end of the
     * only shutdown hook. Returns if no signal was received or it cannot be raised; the JVM's exit
     * status then encodes the signal.
     */
    public static void reraise() {
        Optional<Integer> receivedSignal =
                Thread.getAllStackTraces().keySet().stream()
                        .map(thread -> SIGNAL_BY_THREAD_NAME.get(thread.getName()))
                        .filter(signal -> signal != null)
                        .findFirst();
        try {
            if (receivedSignal.isEmpty()) return;
            awaitFlightRecordings();
            // A signal's default action cannot kill PID 1, so container tools expect exit code 0.
            if (ProcessHandle.current().pid() == 1) Runtime.getRuntime().halt(0);
            raise(receivedSignal.get());
        } catch (Throwable e) {
            LogFields.logger("io.quorate.cli")
                    .log(System.Logger.Level.DEBUG, "failed to re-raise the shutdown signal", e);
        }
    }

    /** Waits up to 10 seconds for the JDK's shutdown hook to write the running recordings. */
    private static void awaitFlightRecordings() {
        try {
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().equals("JFR Shutdown Hook")) thread.join(RECORDING_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Replaces the JVM's handler with the default action ({@code SIG_DFL}, the null pointer) and
     * raises the signal.
     */
    @SuppressWarnings("restricted") // the launch scripts list this module in --enable-native-access
    private static void raise(int signal) throws Throwable {
        var integer = ValueLayout.JAVA_INT;
        var address = ValueLayout.ADDRESS;
        Linker linker = Linker.nativeLinker();
        linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("signal"),
                        FunctionDescriptor.of(address, integer, address))
                .invoke(signal, MemorySegment.NULL);
        linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("raise"),
                        FunctionDescriptor.of(integer, integer))
                .invoke(signal);
    }
}
