package io.quorate.plugin.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.testing.Wait;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** A SeaweedFS server for S3 over HTTP, and over HTTPS with a self-signed certificate. */
public final class SeaweedFs implements AutoCloseable {
    public static final String ACCESS_KEY = "test-access-key";
    public static final String SECRET_KEY = "test-secret-key";

    private static final List<String> SERVICES = List.of("master", "volume", "filer", "s3");

    private final Path directory;
    private final int firstPort;
    private final Process process;

    private SeaweedFs(Path directory, int firstPort, Process process) {
        this.directory = directory;
        this.firstPort = firstPort;
        this.process = process;
    }

    /** Starts the server that {@code .ci/install-tools} installs. */
    public static SeaweedFs start(Path directory) throws IOException {
        Path weed = Path.of(System.getenv("HOME"), ".cache/quorate/seaweedfs-4.18/bin/weed");
        assertTrue(Files.isExecutable(weed), weed + " not found; run .ci/install-tools");

        Files.createDirectories(directory.resolve("data"));
        Files.writeString(directory.resolve("credentials"), credentials(SECRET_KEY));
        run(
                directory,
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
                        + " -keyout key.pem -out cert.pem -subj /CN=localhost"
                        + " -addext subjectAltName=DNS:localhost");
        int firstPort = freePorts(2 * SERVICES.size() + 1);
        List<String> command = new ArrayList<>(List.of(weed.toString(), "server"));
        command.addAll(
                List.of(
                        "-dir=data",
                        "-ip=127.0.0.1",
                        "-ip.bind=127.0.0.1",
                        "-master.peers=none",
                        "-master.telemetry=false",
                        "-master.volumeSizeLimitMB=256",
                        "-volume.max=100",
                        "-s3",
                        "-s3.port.iceberg=0",
                        "-s3.cert.file=cert.pem",
                        "-s3.key.file=key.pem"));
        int port = firstPort;
        for (String service : SERVICES) {
            command.add("-" + service + ".port=" + port++);
            command.add("-" + service + ".port.grpc=" + port++);
        }
        command.add("-s3.port.https=" + port);
        var builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().put("AWS_ACCESS_KEY_ID", ACCESS_KEY);
        builder.environment().put("AWS_SECRET_ACCESS_KEY", SECRET_KEY);
        // By default, the first write waits for seven volumes, which takes more than ten seconds.
        builder.environment().put("WEED_MASTER_VOLUME_GROWTH_COPY_1", "1");
        builder.redirectErrorStream(true).redirectOutput(directory.resolve("log").toFile());
        var server = new SeaweedFs(directory, firstPort, builder.start());
        server.awaitListening(server.port("s3"));
        server.awaitListening(server.httpsPort());
        return server;
    }

    /** Returns the content of a credentials file. */
    public static String credentials(String secretKey) {
        return "[default]\naws_access_key_id=%s\naws_secret_access_key=%s\n"
                .formatted(ACCESS_KEY, secretKey);
    }

    private void awaitListening(int port) throws IOException {
        if (Wait.listensInTime(process, port)) return;
        close();
        throw new IOException(
                "SeaweedFS did not start:\n" + Files.readString(directory.resolve("log")));
    }

    /** Creates a bucket, which is a directory of the filer. */
    public void createBucket(String name) throws IOException {
        URI url = URI.create("http://127.0.0.1:" + port("filer") + "/buckets/" + name + "/");
        var connection = (HttpURLConnection) url.toURL().openConnection();
        connection.setRequestMethod("POST");
        assertEquals(201, connection.getResponseCode());
        connection.disconnect();
    }

    /** Returns the URL for plain HTTP. */
    public String endpoint() {
        return "http://127.0.0.1:" + port("s3");
    }

    /** Returns the plugin's settings for plain HTTP, in a new map. */
    public Map<String, String> settings() {
        String credentials = directory.resolve("credentials").toString();
        return new HashMap<>(Map.of("endpoint", endpoint(), "credentials-file", credentials));
    }

    /** Returns the plugin's settings for HTTPS, in a new map. */
    public Map<String, String> httpsSettings() {
        Map<String, String> settings = settings();
        settings.put("endpoint", "https://localhost:" + httpsPort());
        settings.put("ca-file", directory.resolve("cert.pem").toString());
        return settings;
    }

    /** Stops the process, so that connections are accepted but never answered. */
    public void pause() throws IOException {
        signal("STOP");
    }

    /** Continues after {@link #pause}. */
    public void resume() throws IOException {
        signal("CONT");
    }

    private void signal(String name) throws IOException {
        run(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()));
    }

    /** Kills the server, and deletes the sockets that it created. */
    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        for (String service : SERVICES) {
            int port = port(service);
            Files.deleteIfExists(Path.of("/tmp/seaweedfs-%s-%d.sock".formatted(service, port)));
            Files.deleteIfExists(
                    Path.of("/tmp/seaweedfs-%s-grpc-%d.sock".formatted(service, port + 1)));
        }
    }

    private int port(String service) {
        return firstPort + 2 * SERVICES.indexOf(service);
    }

    private int httpsPort() {
        return firstPort + 2 * SERVICES.size();
    }

    /** Returns the first of several consecutive unused ports below the ephemeral range. */
    private static int freePorts(int count) throws IOException {
        for (int attempt = 0; ; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(3000, 5000 - count);
            try {
                for (int i = 0; i < count; i++) new ServerSocket(first + i).close();
                return first;
            } catch (IOException e) {
                if (attempt == 100) throw e;
            }
        }
    }

    private static void run(Path directory, String command) throws IOException {
        run(new ProcessBuilder(command.split(" ", -1)).directory(directory.toFile()));
    }

    private static void run(ProcessBuilder builder) throws IOException {
        Process tool = builder.redirectErrorStream(true).start();
        String output = new String(tool.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, tool.onExit().join().exitValue(), output);
    }
}
