package com.example.postgres;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;

import io.quorate.spi.plugin.PluginMetrics;
import io.quorate.spi.plugin.PluginMetrics.Counter;
import io.quorate.spi.plugin.PluginMetrics.Gauge;
import io.quorate.spi.plugin.PluginMetrics.Histogram;
import io.quorate.spi.witness.WitnessRecords;
import io.quorate.spi.witness.WitnessStore;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A witness store with one row per record. Thread-safe.
 *
 * <p>Each call is one statement in its own transaction. Of concurrent inserts, the primary key
 * admits one. A concurrent update waits for the row lock, and then evaluates its condition again.
 */
final class PostgresWitnessStore implements WitnessStore {
    private static final String SELECT =
            "SELECT value, version FROM quorate_witness WHERE cluster = ? AND name = ?";
    private static final String INSERT =
            """
            INSERT INTO quorate_witness (value, version, cluster, name) VALUES (?, ?, ?, ?)
            ON CONFLICT (cluster, name) DO NOTHING RETURNING value, version
            """;
    private static final String UPDATE =
            """
            UPDATE quorate_witness SET value = ?, version = ?
            WHERE cluster = ? AND name = ? AND version = ? RETURNING value, version
            """;
    private static final double[] LATENCY_BOUNDS = {0.001, 0.004, 0.016, 0.064, 0.25, 1, 4};

    /** A kind of call, with its metrics. */
    private record Operation(String name, Histogram latency, Counter failures) {
        static Operation register(PluginMetrics metrics, String name) {
            String[] labels = {"operation", name};
            return new Operation(
                    name,
                    metrics.histogram(
                            "request_duration_seconds",
                            "Latency of requests, including failed ones.",
                            LATENCY_BOUNDS,
                            labels),
                    metrics.counter("request_failures_total", "Failed requests.", labels));
        }
    }

    private final String cluster;
    private final Operation read;
    private final Operation write;
    private final HikariDataSource pool;
    private final List<Gauge> gauges;
    private final AtomicBoolean closed = new AtomicBoolean();

    PostgresWitnessStore(HikariConfig config, String cluster, PluginMetrics metrics) {
        this.cluster = cluster;
        read = Operation.register(metrics, "read");
        write = Operation.register(metrics, "write");
        pool = new HikariDataSource(config);
        HikariPoolMXBean usage = pool.getHikariPoolMXBean();
        String name = "pool_connections";
        String help = "Open connections to PostgreSQL.";
        gauges =
                List.of(
                        metrics.gauge(name, help, usage::getActiveConnections, "state", "active"),
                        metrics.gauge(name, help, usage::getIdleConnections, "state", "idle"));
    }

    @Override
    public Optional<Versioned> read(String name) throws IOException {
        return execute(read, SELECT, cluster, WitnessRecords.requireValidName(name));
    }

    @Override
    public Optional<String> compareAndSet(String name, String expectedVersion, String value)
            throws IOException {
        WitnessRecords.requireValidName(name);
        WitnessRecords.requireValidValue(value);
        // Unlike a counter, a random version does not recur after the table is lost.
        String version = UUID.randomUUID().toString();
        Optional<Versioned> written =
                expectedVersion == null
                        ? execute(write, INSERT, value, version, cluster, name)
                        : execute(write, UPDATE, value, version, cluster, name, expectedVersion);
        return written.map(Versioned::version);
    }

    /** Runs and commits a statement that returns at most one record. */
    private Optional<Versioned> execute(Operation operation, String sql, String... parameters)
            throws IOException {
        long start = System.nanoTime();
        try (Connection connection = pool.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) statement.setString(i + 1, parameters[i]);
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) return Optional.empty();
                return Optional.of(new Versioned(row.getString("value"), row.getString("version")));
            }
        } catch (SQLException e) {
            operation.failures().increment();
            throw new IOException(
                    "cannot %s a witness record at %s: %s"
                            .formatted(operation.name(), pool.getJdbcUrl(), explain(e)),
                    e);
        } finally {
            operation.latency().observe((System.nanoTime() - start) / 1e9);
        }
    }

    /** Returns the cause of a failure and the next step. */
    private static String explain(SQLException failure) {
        // The pool reports a timeout, whose cause is the driver's last failure to connect.
        SQLException cause = failure;
        for (Throwable t = failure; t != null; t = t.getCause()) {
            if (t instanceof SQLException e) cause = e;
        }
        String remedy =
                switch (String.valueOf(cause.getSQLState())) {
                    // raise_exception: the provider's check of the server names its own remedy.
                    case "P0001" -> "";
                    // invalid_authorization_specification, invalid_password
                    case "28000", "28P01" -> "; check user, password-file and pg_hba.conf";
                    // invalid_catalog_name, undefined_table, insufficient_privilege
                    case "3D000", "42P01", "42501" -> "; check the URL, and apply schema.sql";
                    default -> "; check the server's log, the network and the TLS settings";
                };
        return cause.getMessage() + remedy;
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) return;
        gauges.forEach(Gauge::close);
        // The pool waits for a connection attempt in progress, which this method must not do.
        Thread.ofPlatform().daemon().name("postgresql-witness-close").start(pool::close);
    }
}
