package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs a command and waits for it to exit. */
public final class Exec {
    /** {@code -Dexec.seconds} raises the timeout for long test variants. */
    private static final int TIMEOUT_SECONDS = Integer.getInteger("exec.seconds", 300);

    private Exec() {}

    /** The result of a command. Output is decoded as ISO-8859-1, which preserves every byte. */
    public record Result(int exitCode, String stdout, String stderr) {
        /** Asserts that the command has succeeded, and returns its standard output. */
        public String output() {
            assertEquals(0, exitCode, this::toString);
            return stdout;
        }

        /** Asserts that the command has failed, and that its standard error contains this text. */
        public void assertFails(String error) {
            assertTrue(exitCode != 0 && stderr.contains(error), () -> error + ": " + this);
        }
    }

    /** Runs a command without input. Each element is converted with {@code toString}. */
    public static Result run(Object... command) {
        return run(Stream.of(command).map(Object::toString).toList(), Map.of(), "");
    }

    /**
     * Runs {@code command} with {@code stdin} as its entire input.
     *
     * @param environment variables added to the current environment, from which {@code ETCD*}
     *     variables are removed
     */
    public static Result run(List<String> command, Map<String, String> environment, String stdin) {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        builder.environment().putAll(environment);
        Member.prependJvmOptions(builder, Member.JVM_OPTIONS);
        try {
            Process process = builder.start();
            var stdout = readAllAsync(process.getInputStream());
            var stderr = readAllAsync(process.getErrorStream());
            try (OutputStream input = process.getOutputStream()) {
                input.write(stdin.getBytes(StandardCharsets.ISO_8859_1));
            } catch (IOException brokenPipe) {
                // A tool that rejects its command line exits without reading its input.
                if (process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        && process.exitValue() == 0) {
                    throw brokenPipe;
                }
            }
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                Processes.kill(process);
                throw new AssertionError(
                        "still running after " + TIMEOUT_SECONDS + " s: " + command);
            }
            return new Result(process.exitValue(), stdout.join(), stderr.join());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + command, e);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Runs a v3 etcdctl command line, program name included, with timeouts that only guard against
     * hangs. Flags in {@code command} override them.
     */
    public static Result runEtcdctl(
            List<String> command, Map<String, String> environment, String stdin) {
        List<String> withTimeouts = new ArrayList<>(command);
        withTimeouts.addAll(1, List.of("--dial-timeout=60s", "--command-timeout=60s"));
        return run(withTimeouts, environment, stdin);
    }

    private static CompletableFuture<String> readAllAsync(InputStream stream) {
        CompletableFuture<String> text = new CompletableFuture<>();
        Thread.ofVirtual()
                .start(() -> {
                    try (stream) {
                        text.complete(
                                new String(stream.readAllBytes(), StandardCharsets.ISO_8859_1));
                    } catch (IOException e) {
                        text.completeExceptionally(e);
                    }
                });
        return text;
    }
}
