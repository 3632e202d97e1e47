package io.quorate.cli.system;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;

/**
 * Notifies systemd that the service is ready ({@code sd_notify}) by sending a datagram to {@code
 * NOTIFY_SOCKET}.
 *
 * <p>The JDK supports only stream-oriented Unix domain sockets, so this class calls libc through
 * the Foreign Function and Memory API. Load it only if the variable is set, because initializing
 * that API takes time.
 */
public final class SystemdNotify {
    private static final int AF_UNIX = 1;
    private static final int SOCK_DGRAM = 2;
    private static final int SOCK_CLOEXEC = 0x80000;
    private static final int MSG_NOSIGNAL = 0x4000;
    private static final int MAX_PATH_BYTES = 108;
    private static final int FAMILY_BYTES = 2;

    private final Linker linker = Linker.nativeLinker();
    private final SymbolLookup libc = linker.defaultLookup();
    private final MemoryLayout captureStateLayout = Linker.Option.captureStateLayout();

    /**
     * Sends {@code READY=1}.
     *
     * @param socket a socket path, or {@code @name} for an abstract address
     * @throws IOException if the datagram cannot be sent
     */
    public static void notifyReady(String socket) throws IOException {
        new SystemdNotify().send(socket, "READY=1");
    }

    private void send(String socket, String message) throws IOException {
        byte[] path = socket.getBytes(StandardCharsets.UTF_8);
        if (path.length >= MAX_PATH_BYTES) {
            throw new IOException(
                    "NOTIFY_SOCKET exceeds the maximum length of a Unix domain socket path: "
                            + socket);
        }
        if (path[0] == '@') path[0] = 0;
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment address = arena.allocate(FAMILY_BYTES + MAX_PATH_BYTES, 2);
            address.set(ValueLayout.JAVA_SHORT, 0, (short) AF_UNIX);
            MemorySegment.copy(path, 0, address, ValueLayout.JAVA_BYTE, FAMILY_BYTES, path.length);
            MemorySegment callState = arena.allocate(captureStateLayout);
            MemorySegment payload = arena.allocateFrom(message);
            int socketFd =
                    (int)
                            downcallHandle(
                                            "socket",
                                            ValueLayout.JAVA_INT,
                                            ValueLayout.JAVA_INT,
                                            ValueLayout.JAVA_INT,
                                            ValueLayout.JAVA_INT)
                                    .invokeExact(callState, AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
            if (socketFd < 0) throw errnoException("socket", callState);
            try {
                long bytesSent =
                        (long)
                                downcallHandle(
                                                "sendto",
                                                ValueLayout.JAVA_LONG,
                                                ValueLayout.JAVA_INT,
                                                ValueLayout.ADDRESS,
                                                ValueLayout.JAVA_LONG,
                                                ValueLayout.JAVA_INT,
                                                ValueLayout.ADDRESS,
                                                ValueLayout.JAVA_INT)
                                        .invokeExact(
                                                callState,
                                                socketFd,
                                                payload,
                                                (long) message.length(),
                                                MSG_NOSIGNAL,
                                                address,
                                                FAMILY_BYTES + path.length);
                if (bytesSent != message.length()) {
                    throw errnoException("sendto " + socket, callState);
                }
            } finally {
                int closeResult =
                        (int)
                                downcallHandle("close", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT)
                                        .invokeExact(callState, socketFd);
                assert closeResult == 0;
            }
        } catch (IOException | RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("unexpected checked exception from a downcall", e);
        }
    }

    @SuppressWarnings("restricted") // the start scripts pass this module to --enable-native-access
    private MethodHandle downcallHandle(
            String functionName, MemoryLayout returnLayout, MemoryLayout... argumentLayouts) {
        return linker.downcallHandle(
                libc.findOrThrow(functionName),
                FunctionDescriptor.of(returnLayout, argumentLayouts),
                Linker.Option.captureCallState("errno"));
    }

    private IOException errnoException(String systemCall, MemorySegment callState) {
        long offset = captureStateLayout.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
        return new IOException(
                systemCall + " failed with errno " + callState.get(ValueLayout.JAVA_INT, offset));
    }
}
