package io.quorate.engine.server.process;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Map;
import java.util.Optional;

/**
 * Lets a process that has stopped in order die of the signal that asked it to, as etcd does
 * (EX-14). The JVM would exit with 143 instead, which service managers take for a failure.
 */
public final class SignalExit {
    /** The threads in which the JDK handles these signals, and their numbers on Linux. */
    private static final Map<String, Integer> SIGNAL_BY_THREAD_NAME =
            Map.of("SIGHUP handler", 1, "SIGINT handler", 2, "SIGTERM handler", 15);

    private SignalExit() {}

    /**
     * Ends the process by the signal it has received, at once. To be called by the last shutdown
     * hook. Returns when there was no signal, or when the system does not let it; the JVM's exit
     * code then tells of the signal.
     */
    public static void reraise() {
        Optional<Integer> received =
                Thread.getAllStackTraces().keySet().stream()
                        .map(thread -> SIGNAL_BY_THREAD_NAME.get(thread.getName()))
                        .filter(signal -> signal != null)
                        .findFirst();
        try {
            if (received.isPresent()) raise(received.get());
        } catch (Throwable e) {
            System.getLogger("io.quorate.engine.server")
                    .log(System.Logger.Level.DEBUG, "the process outlived its signal", e);
        }
    }

    /** With the system's default action, which the null pointer names, in place of the JVM's. */
    @SuppressWarnings("restricted") // the scripts name this module in --enable-native-access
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
