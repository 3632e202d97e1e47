package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Client connections cannot use the file descriptors that a member needs for itself. */
@Tag("ci")
final class ConnectionLimitIT {
    private static final int FILE_LIMIT = 600;
    private static final int CONNECTION_LIMIT = FILE_LIMIT / 2;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void connectionOverTheLimitWaitsUntilAnotherCloses() throws Exception {
        Path wrapper = members.newDirectory("wrapper").resolve("etcd");
        Files.writeString(
                wrapper,
                "#!/bin/sh\nulimit -n %d\nexec '%s' \"$@\"\n"
                        .formatted(FILE_LIMIT, Binaries.quorate()));
        assertTrue(wrapper.toFile().setExecutable(true));
        Member member = members.start("limited", wrapper);
        assertTrue(member.log().contains("file descriptor limit is low"), member::diagnostics);

        List<RawHttpConnection> connections = new ArrayList<>();
        try {
            while (connections.size() < CONNECTION_LIMIT) {
                connections.add(new RawHttpConnection(member.clientPort()));
                put(connections.getLast());
            }
            RawHttpConnection queuedConnection = new RawHttpConnection(member.clientPort());
            connections.add(queuedConnection);
            queuedConnection.send("GET", "/version", "", "");
            for (int i = 0; i < 20; i++) put(connections.get(i));
            assertEquals(1, acceptQueueLength(member.clientPort()));

            connections.getFirst().close();
            assertEquals(200, queuedConnection.readHead().status());
        } finally {
            for (RawHttpConnection connection : connections) connection.close();
        }
    }

    private static void put(RawHttpConnection connection) throws IOException {
        connection.send("POST", "/v3/kv/put", "", "{\"key\":\"YQ==\"}");
        assertEquals(200, connection.readHead().status());
        connection.readBody();
    }

    /** For a listening socket (state 0A), the kernel reports the accept queue as its rx_queue. */
    private static int acceptQueueLength(int port) throws IOException {
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            for (String line : Files.readAllLines(Path.of(table))) {
                String[] columns = line.strip().split("\\s+");
                if (columns[1].endsWith(":%04X".formatted(port)) && columns[3].equals("0A")) {
                    return Integer.parseInt(columns[4].split(":")[1], 16);
                }
            }
        }
        throw new AssertionError("no listener on port " + port);
    }
}
