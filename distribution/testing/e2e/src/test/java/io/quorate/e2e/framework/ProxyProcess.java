package io.quorate.e2e.framework;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** A {@code grpc-proxy start} process of either server binary, on its own port. */
public final class ProxyProcess implements AutoCloseable {
    private static final String READY_MESSAGE = "started gRPC proxy";
    private static final long START_TIMEOUT_SECONDS = 60;

    private final String endpoint = "127.0.0.1:" + Member.freePort();
    private final Process process;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final StringBuffer log = new StringBuffer();

    /** Starts the proxy and waits until it is ready. */
    public ProxyProcess(Path executable, String endpoints, List<String> flags) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                executable.toString(),
                                "grpc-proxy",
                                "start",
                                "--endpoints=" + endpoints,
                                "--listen-addr=" + endpoint,
                                "--advertise-client-url=" + endpoint));
        command.addAll(flags);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + executable, e);
        }
        Thread.ofVirtual().start(this::readOutput);
        try {
            ready.orTimeout(START_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            close();
            throw new AssertionError("the proxy did not start:\n" + log, e);
        }
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                log.append(line).append('\n');
                if (line.contains(READY_MESSAGE)) {
                    ready.complete(null);
                }
            }
        } catch (IOException e) {
            ready.completeExceptionally(e);
        }
        ready.completeExceptionally(new IOException("the process exited"));
    }

    public String endpoint() {
        return endpoint;
    }

    /** Returns a client of the proxy with the given request timeout. */
    public Client client(Duration timeout) {
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(endpoint)
                        .connectTimeout(timeout)
                        .callTimeout(timeout)
                        .build());
    }

    @Override
    public void close() {
        Processes.kill(process);
    }
}
