package io.quorate.spi.toolkit;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/** Calls Linux's {@code fallocate(2)}, for which the JDK has no API. Thread-safe. */
final class Fallocate {
    private static final int O_WRONLY = 1;
    private static final int O_CLOEXEC = 0x80000;

    private Fallocate() {}

    /**
     * Tries to extend a file with allocated blocks that read as zeros. The file's size tells how
     * far that has succeeded: the disk may be full, the file system may lack the operation, or this
     * module may have no native access.
     */
    static void tryExtend(Path file, long bytes) {
        if (!Fallocate.class.getModule().isNativeAccessEnabled()
                || !System.getProperty("os.name", "").equals("Linux")) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            MethodHandle open = function("open", ADDRESS, JAVA_INT);
            MethodHandle fallocate =
                    function("fallocate", JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG);
            MethodHandle close = function("close", JAVA_INT);
            int descriptor =
                    (int)
                            open.invokeExact(
                                    arena.allocateFrom(file.toString()), O_WRONLY | O_CLOEXEC);
            if (descriptor < 0) return;
            int unused = (int) fallocate.invokeExact(descriptor, 0, 0L, bytes);
            unused = (int) close.invokeExact(descriptor);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("a downcall cannot throw a checked exception", e);
        }
    }

    /** Returns a function of the C library whose result is an {@code int}. */
    @SuppressWarnings("restricted") // called only with native access
    private static MethodHandle function(String name, MemoryLayout... parameters) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name),
                FunctionDescriptor.of(JAVA_INT, parameters));
    }
}
