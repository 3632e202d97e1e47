package io.quorate.plugin.ldap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.testing.Wait;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * An OpenLDAP server with a self-signed certificate. The password of each user is {@link
 * #PASSWORD}. Like Active Directory, the server accepts a bind with an empty password.
 */
public final class Slapd implements AutoCloseable {
    public static final String PASSWORD = "directory-secret";
    public static final String SUFFIX = "dc=example,dc=com";
    public static final String GROUPS = "ou=groups," + SUFFIX;

    /** A user whose name has the special characters of filters, DNs and the group filter. */
    public static final String SPECIAL_USER = "o(d)d*,$1\\{user}";

    private static final String SPECIAL_RDN = "uid=o(d)d*\\,$1\\\\{user}";
    private static final Path SLAPD = Path.of(System.getenv("HOME"), ".cache/quorate/system/slapd");

    private final Path directory;
    private final int port = freePort();
    private final int tlsPort = freePort();
    private Process process;

    /** Starts a server whose certificate is valid for a host name or an IPv4 address. */
    public Slapd(Path directory, String hostName) throws IOException {
        assertTrue(Files.isExecutable(SLAPD), SLAPD + " not found; run .ci/install-tools");
        this.directory = Files.createDirectories(directory);
        run(
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
                        + " -keyout key.pem -out cert.pem -subj /CN=localhost"
                        + " -addext subjectAltName="
                        + (Character.isDigit(hostName.charAt(0)) ? "IP:" : "DNS:")
                        + hostName);
        Files.writeString(directory.resolve("password"), PASSWORD + "\n");
        start(true);
    }

    /** Starts the stopped server with a new database, in which alice may be a developer. */
    public void start(boolean aliceIsDeveloper) throws IOException {
        Files.writeString(
                directory.resolve("slapd.conf"),
                """
                include /etc/ldap/schema/core.schema
                include /etc/ldap/schema/cosine.schema
                include /etc/ldap/schema/inetorgperson.schema
                modulepath /usr/lib/ldap
                moduleload back_mdb
                moduleload ppolicy
                allow bind_anon_dn
                TLSCertificateFile %1$s/cert.pem
                TLSCertificateKeyFile %1$s/key.pem
                database mdb
                dbnosync
                suffix "%2$s"
                directory %3$s
                overlay ppolicy
                ppolicy_default "cn=policy,%2$s"
                access to attrs=userPassword by anonymous auth
                access to * by dn.exact="uid=search,ou=people,%2$s" read by anonymous auth
                """
                        .formatted(directory, SUFFIX, Files.createTempDirectory(directory, "db")));
        Files.writeString(directory.resolve("data.ldif"), entries(aliceIsDeveloper));
        run(SLAPD.resolveSibling("slapadd") + " -q -f slapd.conf -l data.ldif");
        String urls = "ldap://127.0.0.1:%d ldaps://127.0.0.1:%d".formatted(port, tlsPort);
        process =
                new ProcessBuilder(SLAPD.toString(), "-d", "none", "-f", "slapd.conf", "-h", urls)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        BufferedReader output = process.inputReader(UTF_8);
        var log = new StringBuilder();
        while (log.indexOf("slapd starting") < 0) {
            String line = output.readLine();
            if (line == null) throw new IOException("slapd did not start: " + log);
            log.append(line).append('\n');
        }
        Thread.ofPlatform().daemon().start(() -> discard(process));
        // slapd logs its start shortly before it listens.
        assertTrue(
                Wait.listensInTime(process, port) && Wait.listensInTime(process, tlsPort),
                log::toString);
    }

    private static void discard(Process process) {
        try {
            process.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException stopped) {
            // The stream is closed with the process.
        }
    }

    private static String entries(boolean aliceIsDeveloper) {
        return """
        dn: %1$s
        objectClass: domain
        dc: example

        dn: ou=people,%1$s
        objectClass: organizationalUnit
        ou: people

        dn: cn=policy,%1$s
        objectClass: device
        objectClass: pwdPolicy
        cn: policy
        pwdAttribute: userPassword
        pwdMustChange: TRUE

        dn: ou=groups,%1$s
        objectClass: organizationalUnit
        ou: groups

        """
                        .formatted(SUFFIX)
                + user("uid=search", "search")
                + user("uid=alice", "alice")
                + user("uid=bob", "bob")
                + user("uid=carol", "carol")
                + user("uid=root", "root")
                + user("uid=reset", "reset").stripTrailing()
                + "\npwdReset: TRUE\n\n"
                + user("uid=joiner", "joiner")
                + IntStream.range(0, 1_100)
                        .mapToObj(i -> group("other" + i, "uid=joiner"))
                        .collect(Collectors.joining())
                + user("sn=one", "twin")
                + user("sn=two", "twin")
                + user(SPECIAL_RDN, SPECIAL_USER)
                + group(
                        "Developers",
                        aliceIsDeveloper ? "uid=alice" : "uid=search",
                        "uid=reset",
                        "uid=joiner",
                        "uid=root",
                        "sn=one",
                        "sn=two",
                        SPECIAL_RDN)
                + group("operators", "uid=bob")
                + group("root", "uid=alice", "uid=carol");
    }

    private static String user(String rdn, String uid) {
        return """
        dn: %s,ou=people,%s
        objectClass: inetOrgPerson
        uid: %s
        cn: name
        sn: %s
        userPassword: %s

        """
                .formatted(
                        rdn,
                        SUFFIX,
                        uid,
                        rdn.startsWith("sn=") ? rdn.substring(3) : "name",
                        PASSWORD);
    }

    private static String group(String name, String... memberRdns) {
        var entry =
                new StringBuilder(
                        "dn: cn=%1$s,%2$s\nobjectClass: groupOfNames\ncn: %1$s\n"
                                .formatted(name, GROUPS));
        for (String rdn : memberRdns) {
            entry.append("member: %s,ou=people,%s\n".formatted(rdn, SUFFIX));
        }
        return entry.append('\n').toString();
    }

    /** Returns settings for LDAPS. Developers get the role app, and operators the role root. */
    public Map<String, String> settings() {
        return new HashMap<>(
                Map.of(
                        "urls",
                        ldapsUrl(),
                        "ca-file",
                        directory.resolve("cert.pem").toString(),
                        "bind-dn",
                        "uid=search,ou=people," + SUFFIX,
                        "bind-password-file",
                        directory.resolve("password").toString(),
                        "user-base-dn",
                        "ou=people," + SUFFIX,
                        "group-base-dn",
                        GROUPS,
                        "timeout",
                        "30s",
                        "roles",
                        "app:CN=developers, %1$s;root:cn=operators,%1$s".formatted(GROUPS)));
    }

    public String ldapsUrl() {
        return "ldaps://localhost:" + tlsPort;
    }

    public String ldapUrl() {
        return "ldap://localhost:" + port;
    }

    /** Returns an unused port below the ephemeral range, so that it stays free during a restart. */
    static int freePort() {
        for (int attempt = 0; ; attempt++) {
            int candidate = ThreadLocalRandom.current().nextInt(5000, 10_000);
            try (var socket = new ServerSocket(candidate)) {
                return socket.getLocalPort();
            } catch (IOException e) {
                if (attempt == 100) throw new UncheckedIOException(e);
            }
        }
    }

    private void run(String command) throws IOException {
        Process tool =
                new ProcessBuilder(command.split(" ", -1))
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(tool.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, tool.onExit().join().exitValue(), output);
    }

    /** Kills the server. */
    public void stop() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        stop();
    }
}
