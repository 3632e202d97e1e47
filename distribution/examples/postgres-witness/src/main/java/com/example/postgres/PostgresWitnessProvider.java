package com.example.postgres;

import com.zaxxer.hikari.HikariConfig;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Opens witness stores at {@code postgresql://HOST[:PORT]/DATABASE/CLUSTER}. Thread-safe. */
public final class PostgresWitnessProvider implements WitnessStoreProvider {
    private static final Pattern PATH = Pattern.compile("/([\\w.-]{1,63})/([\\w.-]{1,128})/?");

    /** Overrides the server's defaults. At a stricter isolation level, a lost race is an error. */
    private static final String SESSION_OPTIONS =
            "-c synchronous_commit=on -c default_transaction_isolation=read\\ committed";

    /** Rejects a connection to a server that can return stale records or lose committed ones. */
    private static final String CHECK_SERVER =
            """
            DO $$ BEGIN
              IF pg_is_in_recovery() THEN
                RAISE 'the server is a standby; set --witness-url to the primary';
              ELSIF current_setting('fsync') <> 'on' THEN
                RAISE 'the server can lose committed writes; set fsync=on';
              END IF;
            END $$
            """;

    @Override
    public String name() {
        return "postgresql";
    }

    @Override
    public String description() {
        return "Stores witness records in a PostgreSQL table";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public WitnessStore open(URI url, Settings settings) {
        String user = settings.getString("user", "quorate");
        String passwordFile = settings.getString("password-file", "");
        boolean tls = settings.getBoolean("tls", true);
        String caFile = settings.getString("ca-file", "");
        Duration timeout =
                settings.getDuration(
                        "timeout",
                        Duration.ofSeconds(3),
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(30));
        settings.rejectUnknown();

        // A list of hosts has no host component. It could send the members to different servers.
        Matcher path = PATH.matcher(url.getRawPath());
        if (url.getHost() == null
                || url.getPort() == 0
                || url.getPort() > 65535
                || !path.matches()) {
            throw new IllegalArgumentException(
                    "invalid witness URL; use postgresql://HOST[:PORT]/DATABASE/CLUSTER, with names of letters, digits, '_', '.' and '-'");
        }
        int port = url.getPort() < 0 ? 5432 : url.getPort();

        HikariConfig config = poolConfig(timeout);
        config.setJdbcUrl("jdbc:postgresql://" + url.getHost() + ":" + port + "/" + path.group(1));
        config.setUsername(user);
        config.setPassword(readPassword(passwordFile));
        configureTls(config, tls, caFile);
        return new PostgresWitnessStore(config, path.group(2), settings.metrics());
    }

    private static HikariConfig poolConfig(Duration timeout) {
        var config = new HikariConfig();
        config.setPoolName("postgresql-witness");
        config.setMaximumPoolSize(2);
        // Connect on first use, so that a member can start during an outage.
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        config.setConnectionInitSql(CHECK_SERVER);
        config.setConnectionTimeout(timeout.toMillis());
        config.setValidationTimeout(timeout.toMillis() / 2);
        config.addDataSourceProperty(
                "options", SESSION_OPTIONS + " -c statement_timeout=" + timeout.toMillis());
        // Longer than the statement timeout, so that a server that responds can report the cause.
        String socketSeconds = Long.toString(timeout.toSeconds() + 1);
        config.addDataSourceProperty("connectTimeout", socketSeconds);
        config.addDataSourceProperty("socketTimeout", socketSeconds);
        config.addDataSourceProperty("ApplicationName", "quorate-witness");
        config.addDataSourceProperty("logServerErrorDetail", "false");
        return config;
    }

    private static void configureTls(HikariConfig config, boolean tls, String caFile) {
        config.addDataSourceProperty("sslmode", tls ? "verify-full" : "disable");
        if (caFile.isEmpty()) {
            config.addDataSourceProperty("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
            return;
        }
        if (!tls) {
            throw new IllegalArgumentException(
                    "ca-file has no effect with tls=false; remove one of the two settings");
        }
        try (InputStream in = Files.newInputStream(Path.of(caFile))) {
            if (CertificateFactory.getInstance("X.509").generateCertificates(in).isEmpty()) {
                throw new CertificateException("the file is empty");
            }
        } catch (IOException | CertificateException e) {
            throw new IllegalArgumentException(
                    "cannot load ca-file: " + e + "; set it to a readable file of PEM certificates",
                    e);
        }
        config.addDataSourceProperty("sslrootcert", caFile);
    }

    /**
     * Returns the first line of a file. Errors omit its path, which may be a misplaced password.
     */
    private static String readPassword(String file) {
        String remedy = "; set it to a readable file whose first line is the password";
        if (file.isEmpty()) throw new IllegalArgumentException("password-file is not set" + remedy);
        String password;
        try {
            password = Files.readString(Path.of(file)).lines().findFirst().orElse("");
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "cannot read password-file: " + e.getClass().getSimpleName() + remedy);
        }
        if (password.isEmpty()) {
            throw new IllegalArgumentException("password-file is empty" + remedy);
        }
        return password;
    }
}
