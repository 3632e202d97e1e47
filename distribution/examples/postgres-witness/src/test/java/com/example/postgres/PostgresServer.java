package com.example.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;

/** A PostgreSQL server with the plugin's schema in the database {@code postgres}. */
final class PostgresServer {
    /** Defaults that the plugin must override to pass the tests of crashes and races. */
    private static final String UNSUITABLE_DEFAULTS =
            "--synchronous_commit=off --wal_writer_delay=10s --default_transaction_isolation=serializable";

    private final Path directory;
    private final String port;
    private Process process;

    /** Creates a server in an empty directory, and starts it. */
    PostgresServer(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = Integer.toString(socket.getLocalPort());
        }
        start("");
        String password = UUID.randomUUID().toString();
        Files.writeString(directory.resolve("password"), password + "\n");
        execute(Files.readString(Path.of("schema.sql")));
        execute("ALTER ROLE quorate PASSWORD '" + password + "'");
        execute("CREATE DATABASE empty");
        execute("CHECKPOINT");
    }

    /** Returns the URL of a new cluster in a database. */
    URI newLocation(String database) {
        return URI.create(
                "postgresql://127.0.0.1:%s/%s/%s".formatted(port, database, UUID.randomUUID()));
    }

    /** Returns the plugin's settings, with a timeout that suits a busy machine. */
    Map<String, String> settings() {
        return Map.of(
                "password-file", directory.resolve("password").toString(),
                "ca-file", directory.resolve("server.crt").toString(),
                "timeout", "30s");
    }

    /** Starts the server with additional options, and waits until it accepts connections. */
    void start(String options) throws IOException {
        process =
                launch(
                        "sh",
                        "src/test/sh/postgres.sh",
                        directory.toString(),
                        port,
                        UNSUITABLE_DEFAULTS,
                        options);
        String line = process.inputReader().readLine();
        if (!"ready".equals(line)) {
            process.getOutputStream().close();
            fail(
                    "cannot start PostgreSQL: "
                            + line
                            + "\n"
                            + process.inputReader().readAllAsString());
        }
    }

    /** Stops the server, which loses the WAL that it has not yet written. */
    void crash() throws IOException, InterruptedException {
        process.getOutputStream().close();
        awaitSuccess(process);
    }

    private void execute(String sql) throws IOException, InterruptedException {
        awaitSuccess(
                launch(
                        "psql",
                        "-X",
                        "-h",
                        directory.toString(),
                        "-p",
                        port,
                        "-Upostgres",
                        "-dpostgres",
                        "-c",
                        sql));
    }

    private static Process launch(String... command) throws IOException {
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    private static void awaitSuccess(Process process) throws IOException, InterruptedException {
        String output = process.inputReader().readAllAsString();
        assertEquals(0, process.waitFor(), output);
    }
}
