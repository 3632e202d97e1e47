package io.quorate.engine.server.storage;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * A Linux file descriptor that identifies a file, directory or symbolic link even after it has been
 * renamed; see {@code O_PATH} in open(2). The JDK cannot create a directory relative to an open
 * one, and does not expose descriptor numbers.
 */
record PathDescriptor(int number) {
    private static final int O_CREAT = 0x40;
    private static final int O_EXCL = 0x80;
    private static final int O_CLOEXEC = 0x80000;
    private static final int O_PATH = 0x200000;
    private static final int O_NOFOLLOW =
            System.getProperty("os.arch", "").matches("aarch64|ppc.*") ? 0x8000 : 0x20000;
    private static final int PATH_MAX = 4096;

    private static final MethodHandle OPEN =
            link(
                    "open",
                    FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT),
                    Linker.Option.firstVariadicArg(2));
    private static final MethodHandle READLINKAT =
            link(
                    "readlinkat",
                    FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG));
    private static final MethodHandle CLOSE =
            link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    /** Opens a directory entry, without following it if it is a symbolic link. */
    static PathDescriptor open(Path entry) throws IOException {
        int number = open(entry, O_PATH | O_NOFOLLOW);
        if (number >= 0) return new PathDescriptor(number);
        // Reports the cause as the JDK does.
        Files.getLastModifiedTime(entry, LinkOption.NOFOLLOW_LINKS);
        throw new IOException("cannot open " + entry + "; check the limit of open files");
    }

    private static int open(Path entry, int flags) {
        try (Arena arena = Arena.ofConfined()) {
            return call(OPEN, arena.allocateFrom(entry.toString()), flags | O_CLOEXEC, 0600);
        }
    }

    /** Creates a new, empty file with mode 0600. */
    static PathDescriptor create(Path file) throws IOException {
        int number = open(file, O_CREAT | O_EXCL);
        if (number < 0) throw new AccessDeniedException(file.toString());
        return new PathDescriptor(number);
    }

    /** Returns a path that leads to this file until it is closed. */
    Path path() {
        return Path.of("/proc/self/fd/" + number);
    }

    /** Returns the target of this symbolic link. */
    Path readLink() throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment target = arena.allocate(PATH_MAX + 1L);
            if (call(READLINKAT, number, arena.allocateFrom(""), target, (long) PATH_MAX) < 0) {
                throw new IOException("cannot read the link " + Files.readSymbolicLink(path()));
            }
            return Path.of(target.getString(0));
        }
    }

    void close() {
        call(CLOSE, number);
    }

    @SuppressWarnings("restricted") // the launch scripts list this module in --enable-native-access
    private static MethodHandle link(
            String name, FunctionDescriptor type, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
    }

    private static int call(MethodHandle function, Object... arguments) {
        try {
            return ((Number) function.invokeWithArguments(arguments)).intValue();
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("a downcall cannot throw a checked exception", e);
        }
    }
}
