package io.quorate.e2e.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.testing.Wait;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A disposable machine made of Linux namespaces, on which a page's host names, ports and paths work
 * as written. It has only a loopback interface, and nothing in it outlives {@link #close} or this
 * JVM. Needs root. Not thread-safe.
 */
final class Sandbox implements AutoCloseable {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(5);

    private final Map<String, String> environment = new HashMap<>();
    private final Process unshare;
    private final long initPid;

    /**
     * Starts a machine that has Quorate, 389 Directory Server and Samba.
     *
     * @param hostName a name for the loopback address
     * @param tools further directories of the tool cache, whose programs are put on the path
     */
    Sandbox(String hostName, String... tools) throws IOException {
        Exec.Result probe = Exec.run(List.of("unshare", "--mount", "--net", "true"), Map.of(), "");
        assumeTrue(probe.exitCode() == 0, "namespaces are unavailable: " + probe.stderr());
        String flags = "--mount --net --uts --pid --fork --kill-child --mount-proc";
        List<String> command = new ArrayList<>(List.of(("unshare " + flags).split(" ", -1)));
        command.add("src/test/sh/sandbox.sh");
        command.add(Binaries.nightlyTool("directory-servers").toString());

        List<Path> homes = new ArrayList<>(List.of(Binaries.home().toAbsolutePath()));
        for (String tool : tools) homes.add(Binaries.nightlyTool(tool));
        var path = new StringBuilder();
        for (Path home : homes) {
            command.add(home.toString());
            path.append(home.resolve("bin")).append(':');
        }
        environment.put("PATH", path + "/usr/sbin:/usr/bin");
        environment.put("HOME", "/run/home");
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("no_proxy", "*");
        environment.put("ETCDCTL_DIAL_TIMEOUT", "60s");
        environment.put("ETCDCTL_COMMAND_TIMEOUT", "60s");

        unshare = new ProcessBuilder(command).redirectErrorStream(true).start();
        assertEquals("ready", unshare.inputReader(UTF_8).readLine());
        initPid = unshare.children().findFirst().orElseThrow().pid();
        run("echo 127.0.0.1 " + hostName + " >>/etc/hosts");
    }

    /** Sets an environment variable for subsequent scripts. */
    void setEnv(String variable, String value) {
        environment.put(variable, value);
    }

    /**
     * Runs a script in the home directory, asserts that each of its commands succeeds, and returns
     * their standard output. A background command must redirect its output to {@code NAME.log}.
     */
    String run(String script) {
        Exec.Result result = tryRun(script);
        assertEquals(0, result.exitCode(), () -> script + result + logs());
        return result.stdout();
    }

    /** Like {@link #run}, for a script that may fail. */
    Exec.Result tryRun(String script) {
        String nsenter = "nsenter --mount --net --uts --pid --target " + initPid + " bash -ec";
        List<String> command = new ArrayList<>(List.of(nsenter.split(" ", -1)));
        command.add("cd\n" + script);
        return Exec.run(command, environment, "");
    }

    /** Repeats a script until it succeeds. */
    void await(String script) {
        assertTrue(
                Wait.holdsWithin(AWAIT_TIMEOUT, () -> tryRun(script).exitCode() == 0),
                () -> "timed out: " + script + logs());
    }

    /** Writes a self-signed {@code cert.pem} and {@code key.pem} to the home directory. */
    void createCertificate(String hostName) {
        run(
                """
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \\
                  -keyout key.pem -out cert.pem -subj /CN=%1$s -addext subjectAltName=DNS:%1$s
                """
                        .formatted(hostName));
    }

    /**
     * Starts a member, which logs to {@code etcd.log}.
     *
     * @param plugin the directory of a plugin to install, relative to the source tree
     * @param configuration the configuration file
     */
    void startMember(String plugin, String configuration) {
        run("etcd plugins install '" + BASE.resolve(plugin) + "'");
        run("cat >/etc/etcd/etcd.yml <<'EOF'\n" + configuration + "EOF");
        run("(etcd --config-file=/etc/etcd/etcd.yml || echo exited) &>etcd.log &");
        await("grep -q -e 'ready to serve client requests' -e '^exited$' etcd.log");
        run("! grep -x exited etcd.log");
    }

    /** Enables authentication, with a role {@code app} that may write under {@code /app/}. */
    void enableAuth() {
        await("curl -s localhost:2379/metrics | grep '^quorate_cluster_protocol_version 4'");
        run(
                """
                etcdctl user add root:local-secret
                etcdctl role add app
                etcdctl role grant-permission app readwrite /app/ --prefix
                etcdctl auth enable
                """);
    }

    /** Asserts that {@code NAME:PASSWORD} has the role {@code app}. */
    void assertAccepted(String credentials) {
        run("etcdctl --user '" + credentials + "' put /app/a 1");
    }

    /** Asserts that a login gets the uniform error, and that the member logs this reason for it. */
    void assertDenied(String credentials, String reason) {
        String newEntries = "tail -c +" + (run("cat etcd.log").length() + 1) + " etcd.log";
        String error = tryRun("etcdctl --user '" + credentials + "' put /app/a 1").stderr();
        assertTrue(
                error.endsWith("authentication failed, invalid user ID or password\n"),
                () -> error + logs());
        await(newEntries + " | grep 'invalid authentication was requested'");
        String log = run(newEntries);
        assertTrue(log.contains(reason), log);
        assertFalse(log.contains(credentials.split(":", 2)[1]), "the log has the password");
    }

    private String logs() {
        return "\n" + tryRun("tail -v -n 15 *.log").stdout();
    }

    @Override
    public void close() throws IOException {
        unshare.getOutputStream().close();
        unshare.onExit().join();
    }
}
