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
        Member member = startWithFileLimit();
        List<RawHttpConnection> connections = new ArrayList<>();
        try {
            while (connections.size() < CONNECTION_LIMIT) {
                connections.add(new RawHttpConnection(member.clientPort()));
                put(connections.getLast());
            }
            RawHttpConnection queuedConnection = new RawHttpConnection(member.clientPort());
            connections.add(queuedConnection);
            queuedConnection.send("GET", "/version", "", "");
            // The listener holds the first connection over the limit, and accepts no other.
            connections.add(new RawHttpConnection(member.clientPort()));
            for (int i = 0; i < 20; i++) put(connections.get(i));
            assertEquals(1, acceptQueueLength(member.clientPort()));

            connections.getFirst().close();
            assertEquals(200, queuedConnection.readHead().status());
        } finally {
            for (RawHttpConnection connection : connections) connection.close();
        }
    }

    @Test
    void connectionsWithoutAValidTokenAreEvictedAtTheLimit() throws Exception {
        Member member = startWithFileLimit();
        var client = new JsonClient(member);
        client.post("/v3/auth/user/add", "{'name':'root','password':'pw'}");
        client.post("/v3/auth/user/grant", "{'user':'root','role':'root'}");
        client.post("/v3/auth/enable", "{}");
        String valid = "Authorization: Bearer " + client.logIn("root", "pw").token() + "\r\n";

        List<RawHttpConnection> connections = new ArrayList<>();
        try (var established = new RawHttpConnection(member.clientPort())) {
            assertEquals(200, put(established, valid));
            while (connections.size() < CONNECTION_LIMIT + 10) {
                connections.add(new RawHttpConnection(member.clientPort()));
                assertEquals(401, put(connections.getLast(), "Authorization: forged.1\r\n"));
            }
            assertEquals(200, put(established, valid));
        } finally {
            for (RawHttpConnection connection : connections) connection.close();
        }
    }

    private Member startWithFileLimit() throws IOException {
        Path wrapper = members.newDirectory("wrapper").resolve("etcd");
        Files.writeString(
                wrapper,
                "#!/bin/sh\nulimit -n %d\nexec '%s' \"$@\"\n"
                        .formatted(FILE_LIMIT, Binaries.quorate()));
        assertTrue(wrapper.toFile().setExecutable(true));
        Member member = members.start("limited", wrapper, "--bcrypt-cost=4");
        assertTrue(member.log().contains("file descriptor limit is low"), member::diagnostics);
        return member;
    }

    private static void put(RawHttpConnection connection) throws IOException {
        assertEquals(200, put(connection, ""));
    }

    private static int put(RawHttpConnection connection, String headers) throws IOException {
        connection.send("POST", "/v3/kv/put", headers, "{\"key\":\"YQ==\"}");
        int status = connection.readHead().status();
        connection.readBody();
        return status;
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
