package io.quorate.engine.server.process;

import io.quorate.api.common.ConfigException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Locks all current and future memory of the process in RAM, including the heap and mapped files.
 * Pages are locked on first access, so the heap is not committed at its maximum size. Load this
 * class only if needed, because it initializes the foreign function interface.
 */
public final class MemoryLock {
    private static final int MCL_CURRENT = 1;
    private static final int MCL_FUTURE = 2;
    private static final int MCL_ONFAULT = 4;
    private static final int CAP_IPC_LOCK = 14;

    private MemoryLock() {}

    /**
     * Locks the memory. A process with a finite limit on locked memory is rejected immediately,
     * because it would otherwise fail later under load.
     *
     * @throws ConfigException if the memory cannot be locked
     */
    public static void lock() {
        try {
            List<String> limits = Files.readAllLines(Path.of("/proc/self/limits"));
            List<String> status = Files.readAllLines(Path.of("/proc/self/status"));
            checkLimit(limits, status);
            int errno = mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
            if (errno != 0) throw lockError("mlockall failed with errno " + errno, null);
        } catch (IOException e) {
            throw lockError("cannot determine the limit on locked memory", e);
        }
    }

    /**
     * Requires an unlimited {@code RLIMIT_MEMLOCK} or the {@code CAP_IPC_LOCK} capability.
     *
     * @param limits the lines of {@code /proc/self/limits}
     * @param status the lines of {@code /proc/self/status}
     */
    static void checkLimit(List<String> limits, List<String> status) {
        String limit = readField(limits, "Max locked memory").split(" +")[0];
        long capabilities = Long.parseUnsignedLong(readField(status, "CapEff:"), 16);
        boolean privileged = (capabilities >>> CAP_IPC_LOCK & 1) != 0;
        if (privileged || limit.equals("unlimited")) return;
        throw lockError("locked memory is limited to " + limit + " bytes", null);
    }

    private static String readField(List<String> lines, String name) {
        return lines.stream()
                .filter(line -> line.startsWith(name))
                .findFirst()
                .map(line -> line.substring(name.length()).strip())
                .orElseThrow(() -> lockError("/proc/self does not report " + name, null));
    }

    private static ConfigException lockError(String reason, @Nullable Throwable cause) {
        return new ConfigException(
                "cannot lock memory (--memory-mlock): "
                        + reason
                        + "; lift the limit (ulimit -l unlimited, LimitMEMLOCK=infinity in the"
                        + " systemd unit, or the IPC_LOCK capability), or remove the flag",
                cause);
    }

    /** Calls {@code mlockall} and returns 0 or the {@code errno}. */
    @SuppressWarnings("restricted") // the launch scripts list this module in --enable-native-access
    private static int mlockall(int flags) {
        Linker linker = Linker.nativeLinker();
        MemoryLayout callStateLayout = Linker.Option.captureStateLayout();
        MethodHandle function =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("mlockall"),
                        FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT),
                        Linker.Option.captureCallState("errno"));
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment callState = arena.allocate(callStateLayout);
            if ((int) function.invokeExact(callState, flags) == 0) return 0;
            return callState.get(
                    ValueLayout.JAVA_INT,
                    callStateLayout.byteOffset(MemoryLayout.PathElement.groupElement("errno")));
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("a downcall cannot throw a checked exception", e);
        }
    }
}
