package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;

/**
 * Intercepts fsync, fdatasync and msync on all threads, also in native code; see seccomp(2) and
 * seccomp_unotify(2). The filter cannot be removed, so use it only in a child process.
 */
final class SyncTrap {
    /** The exit status after SIGSYS. */
    static final int EXIT_STATUS = 128 + 31;

    private static final long DELAY_NANOS = 1_000_000;

    private static final int PR_SET_DUMPABLE = 4;
    private static final int PR_SET_NO_NEW_PRIVS = 38;
    private static final int SECCOMP_SET_MODE_FILTER = 1;
    private static final int SECCOMP_FILTER_FLAG_TSYNC = 1;
    private static final int SECCOMP_FILTER_FLAG_NEW_LISTENER = 8;
    private static final int SECCOMP_FILTER_FLAG_TSYNC_ESRCH = 16;
    private static final long SECCOMP_USER_NOTIF_FLAG_CONTINUE = 1;
    private static final long NOTIF_RECV = 0xc050_2100L;
    private static final long NOTIF_SEND = 0xc018_2101L;

    // BPF instructions, each a little-endian struct sock_filter.
    private static final long LOAD_SYSCALL_NUMBER = 0x20;
    private static final long JUMP_IF_EQUAL = 0x15;
    private static final long RETURN_ALLOW = 0x7fff_0000_0000_0006L;
    private static final long RETURN_USER_NOTIF = 0x7fc0_0000_0000_0006L;
    private static final long RETURN_KILL_PROCESS = 0x8000_0000_0000_0006L;

    private static final Map<String, Syscalls> ARCHITECTURES =
            Map.of(
                    "amd64",
                    new Syscalls(16, 157, 317, 74, 75, 26),
                    "aarch64",
                    new Syscalls(29, 167, 277, 82, 83, 227));

    /** The system call numbers of one architecture. */
    private record Syscalls(
            long ioctl, long prctl, long seccomp, long fsync, long fdatasync, long msync) {}

    private final Syscalls numbers;
    private final MethodHandle syscall;

    @SuppressWarnings("restricted")
    private SyncTrap() {
        numbers = Objects.requireNonNull(ARCHITECTURES.get(System.getProperty("os.arch")));
        Linker linker = Linker.nativeLinker();
        syscall =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("syscall"),
                        FunctionDescriptor.of(
                                JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
                                JAVA_LONG),
                        Linker.Option.firstVariadicArg(1));
    }

    static boolean supportsArchitecture() {
        return System.getProperty("os.name").equals("Linux")
                && ARCHITECTURES.containsKey(System.getProperty("os.arch"));
    }

    /**
     * Kills this process when it next starts a sync. SIGKILL almost never hits the interval between
     * a write and its sync, because a sync that has started runs to completion.
     */
    static void killAtNextSync() {
        SyncTrap trap = new SyncTrap();
        assertEquals(0, trap.call(trap.numbers.prctl(), PR_SET_DUMPABLE, 0, 0));
        assertEquals(
                0,
                trap.install(RETURN_KILL_PROCESS, SECCOMP_FILTER_FLAG_TSYNC),
                "cannot install a seccomp filter; run the TCK on a kernel that supports them");
    }

    /**
     * Delays each sync, so that a random crash often falls between two transactions even on a fast
     * disk. Does nothing if the host lacks support, as Linux did before 5.7.
     */
    static void delaySyncs() {
        if (!supportsArchitecture()) return;
        SyncTrap trap = new SyncTrap();
        int listener =
                trap.install(
                        RETURN_USER_NOTIF,
                        SECCOMP_FILTER_FLAG_TSYNC
                                | SECCOMP_FILTER_FLAG_NEW_LISTENER
                                | SECCOMP_FILTER_FLAG_TSYNC_ESRCH);
        if (listener >= 0) Thread.ofPlatform().daemon().start(() -> trap.delayForever(listener));
    }

    private void delayForever(int listener) {
        // A struct seccomp_notif and a struct seccomp_notif_resp. Both start with the ID.
        MemorySegment request = Arena.global().allocate(JAVA_LONG, 10);
        MemorySegment response =
                Arena.global()
                        .allocateFrom(JAVA_LONG, 0, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE << 32);
        while (true) {
            request.fill((byte) 0);
            // SIGSTOP can fail either ioctl. The kernel then restarts the sync.
            if (call(numbers.ioctl(), listener, NOTIF_RECV, request.address()) != 0) continue;
            LockSupport.parkNanos(DELAY_NANOS);
            response.set(JAVA_LONG, 0, request.get(JAVA_LONG, 0));
            call(numbers.ioctl(), listener, NOTIF_SEND, response.address());
        }
    }

    /** Returns the result of seccomp(2), which is negative on failure. */
    private int install(long action, int flags) {
        long[] instructions = {
            LOAD_SYSCALL_NUMBER,
            skipIfEqual(numbers.fsync(), 3),
            skipIfEqual(numbers.fdatasync(), 2),
            skipIfEqual(numbers.msync(), 1),
            RETURN_ALLOW,
            action
        };
        MemorySegment filter = Arena.global().allocateFrom(JAVA_LONG, instructions);
        MemorySegment program =
                Arena.global().allocateFrom(JAVA_LONG, instructions.length, filter.address());
        call(numbers.prctl(), PR_SET_NO_NEW_PRIVS, 1, 0);
        return call(numbers.seccomp(), SECCOMP_SET_MODE_FILTER, flags, program.address());
    }

    private static long skipIfEqual(long number, long instructionCount) {
        return (number << 32) | (instructionCount << 16) | JUMP_IF_EQUAL;
    }

    private int call(long number, long first, long second, long third) {
        return LoopDisk.call(syscall, number, first, second, third, 0L, 0L);
    }
}
