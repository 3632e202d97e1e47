package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import org.opentest4j.TestAbortedException;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.StringJoiner;

/**
 * A small ext4 file system on a loop device, for faults that also reach native engines. Requires
 * Linux, e2fsprogs, util-linux and the privilege to mount. Not thread-safe.
 */
final class LoopDisk implements AutoCloseable {
    /** The size of the image, which is a sparse file. */
    static final long SIZE_BYTES = 512L << 20;

    /** From the Linux header {@code linux/ext4.h}. */
    private static final long EXT4_IOC_SHUTDOWN = 0x8004587DL;

    private static final int EXT4_GOING_FLAGS_NOLOGFLUSH = 2;

    /**
     * Keeps the image mounted until the end of its input, so that a crashed test JVM also releases
     * the mount and the loop device. The options keep ext4 from flushing what was not synced.
     */
    private static final String MOUNT_SCRIPT =
            """
            trap '' HUP INT TERM PIPE
            mount -t ext4 -o loop,noatime,noauto_da_alloc,noinit_itable,commit=600 "$1" "$2"
            echo mounted && read -r line || true
            umount -l "$2"
            """;

    private final Path image;
    private final Path root;
    private Process mount;

    private LoopDisk(Path directory) throws IOException {
        image = directory.resolve("image");
        root = Files.createDirectory(directory.resolve("mount"));
        run(
                "truncate -s $2 \"$1\"; mkfs.ext4 -qF -b 4096 -m 0 -J size=4 \"$1\"",
                image,
                SIZE_BYTES);
        mount = mount(image, root);
    }

    /**
     * Mounts an empty file system below a directory. If the host cannot, prints a warning and skips
     * the test, or fails it with {@code -Dstorage.requireMount=true}.
     */
    static LoopDisk create(Path parent) throws IOException {
        if (Seeds.isQuickCheck()) throw notChecked("run without -Dstorage.seedPercent");
        LoopDisk disk;
        try {
            disk = new LoopDisk(Files.createTempDirectory(parent, "disk"));
        } catch (IOException e) {
            throw notChecked(
                    "run as root on Linux, with mkfs.ext4 and loop devices ("
                            + e.getMessage()
                            + ")");
        }
        run("mkdir \"$1\"; sync -f \"$1\"", disk.directory());
        return disk;
    }

    private static TestAbortedException notChecked(String remedy) {
        String message = "DURABILITY WAS NOT CHECKED: to test fsync and a full disk, " + remedy;
        assertFalse(Boolean.getBoolean("storage.requireMount"), message);
        // Build tools hide the reason for a skip, and Gradle also hides System.err.
        PrintStream console =
                Seeds.isQuickCheck()
                        ? System.err
                        : new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
        console.println(message);
        return new TestAbortedException(message);
    }

    /** Returns the data directory on this file system. */
    Path directory() {
        return root.resolve("data");
    }

    /** Mounts what had reached the device at the power cut. */
    void restart() throws IOException {
        close();
        // Use a new inode: a mount namespace that was created meanwhile retains the old mount.
        run("cp --sparse=always \"$1\" \"$1.new\"; mv \"$1.new\" \"$1\"", image);
        mount = mount(image, root);
    }

    @Override
    public void close() throws IOException {
        mount.getOutputStream().close();
        mount.onExit().join();
    }

    /** Allocates all free space beside a data directory, and returns the file that holds it. */
    static Path fill(Path directory) throws IOException {
        requireLoopDisk(directory);
        Path filler = directory.resolveSibling("filler");
        // The sync releases the blocks of deleted files.
        run(
                """
                touch "$1"
                for pass in 1 2; do
                  fallocate -l $2 "$1" || true
                  cat /dev/zero >>"$1" || true
                  sync -f "$1"
                done
                """,
                filler,
                SIZE_BYTES);
        return filler;
    }

    /** Releases a part of the result of {@link #fill}. */
    static void shrink(Path filler, long bytes) throws IOException {
        run("truncate -s -$2 \"$1\"; sync -f \"$1\"", filler, bytes);
    }

    /** Deletes the result of {@link #fill}, and waits until its space is available. */
    static void free(Path filler) throws IOException {
        run("rm \"$1\"; sync -f \"${1%/*}\"", filler);
    }

    /**
     * Returns an action that shuts down the file system of a data directory without flushing its
     * data or journal. All later I/O fails. Call it only in a child process, because access to a
     * mapped file then raises SIGBUS.
     */
    @SuppressWarnings("restricted")
    static Runnable powerSwitch(Path directory) throws IOException {
        requireLoopDisk(directory);
        Linker linker = Linker.nativeLinker();
        MethodHandle open =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("open"),
                        FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
                        Linker.Option.firstVariadicArg(2));
        MethodHandle ioctl =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("ioctl"),
                        FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
                        Linker.Option.firstVariadicArg(2));
        int descriptor = call(open, Arena.global().allocateFrom(directory.toString()), 0);
        MemorySegment flags = Arena.global().allocateFrom(JAVA_INT, EXT4_GOING_FLAGS_NOLOGFLUSH);
        // Link the call now, so that a late fsync has no time to finish before the cut.
        assertEquals(-1, call(ioctl, -1, EXT4_IOC_SHUTDOWN, flags));
        return () -> assertEquals(0, call(ioctl, descriptor, EXT4_IOC_SHUTDOWN, flags), "shutdown");
    }

    /** Protects the host's file systems from being filled or shut down. */
    private static void requireLoopDisk(Path directory) throws IOException {
        Object imageDevice = Files.getAttribute(directory.resolve("../../image"), "unix:dev");
        assertNotEquals(imageDevice, Files.getAttribute(directory, "unix:dev"), "not mounted");
    }

    static int call(MethodHandle function, Object... arguments) {
        try {
            return (Integer) function.invokeWithArguments(arguments);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    private static Process mount(Path image, Path root) throws IOException {
        Process process = shell(MOUNT_SCRIPT, image, root);
        BufferedReader output = process.inputReader();
        StringJoiner errors = new StringJoiner(" ");
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.equals("mounted")) return process;
            errors.add(line.strip());
        }
        throw new IOException(errors.toString());
    }

    private static void run(String script, Object... arguments) throws IOException {
        Process process = shell(script, arguments);
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.onExit().join().exitValue() != 0) throw new IOException(output.strip());
    }

    private static Process shell(String script, Object... arguments) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder("sh", "-ec", "PATH=$PATH:/usr/sbin:/sbin\n" + script, "sh");
        for (Object argument : arguments) builder.command().add(argument.toString());
        return builder.redirectErrorStream(true).start();
    }
}
