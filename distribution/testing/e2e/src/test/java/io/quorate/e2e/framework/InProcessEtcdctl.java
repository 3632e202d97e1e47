package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.Main;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Runs Quorate's etcdctl inside the test JVM, which saves one JVM start for each command of a
 * session. {@code -Detcdctl.process=true} runs every command through {@code bin/etcdctl} instead.
 */
public final class InProcessEtcdctl {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Commands that install signal handlers, start child processes or halt the JVM. */
    private static final Set<String> COMMANDS_REQUIRING_PROCESS =
            Set.of("lock", "elect", "check", "watch", "exec-watch", "cluster-health", "migrate");

    private InProcessEtcdctl() {}

    /**
     * Returns whether {@code command} runs Quorate's etcdctl and does not need a process. Non-ASCII
     * arguments need one, because decoding them is the launcher's job.
     */
    public static boolean supports(List<String> command) {
        return !Boolean.getBoolean("etcdctl.process")
                && System.getProperty("quorate.etcdctl", "").isEmpty()
                && command.getFirst().equals(Binaries.quorateEtcdctl().toString())
                && command.stream().noneMatch(COMMANDS_REQUIRING_PROCESS::contains)
                && command.stream().skip(1).allMatch(US_ASCII.newEncoder()::canEncode);
    }

    /** Runs a command line, program name included, for which {@link #supports} is true. */
    public static Exec.Result run(
            List<String> command, Map<String, String> environment, String stdin) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var terminal = new Terminal(new ByteArrayInputStream(stdin.getBytes(ISO_8859_1)), out, err);
        List<String> arguments = command.subList(1, command.size());
        int exitCode =
                assertTimeoutPreemptively(
                        TIMEOUT,
                        () -> Main.run(terminal, environment, arguments),
                        command::toString);
        return new Exec.Result(exitCode, out.toString(ISO_8859_1), err.toString(ISO_8859_1));
    }
}
