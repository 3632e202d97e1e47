package io.quorate.e2e.helm;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.NamespaceNetwork.Host;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes new keys as root over mutual TLS, from a process inside the pod network. The process
 * prints each acknowledged key with its revision, and ends with the network or with this JVM.
 */
final class ClientLoad {
    static final String PREFIX = "load/";

    private static final int WRITERS = 4;
    private static final String VALUE = "v".repeat(1024);
    private static final Duration PAUSE = Duration.ofMillis(40);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();

    /**
     * Starts the load.
     *
     * @param certificates must have issued a certificate named "client"
     * @param endpoints comma-separated
     */
    ClientLoad(Host host, String endpoints, Certificates certificates, String password)
            throws IOException {
        Process process =
                host.start(
                        String.join(
                                " ",
                                System.getProperty("java.home") + "/bin/java",
                                "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx128m",
                                "-Dsun.net.inetaddr.ttl=0 -Dsun.net.inetaddr.negative.ttl=0",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-cp '" + System.getProperty("java.class.path") + "'",
                                ClientLoad.class.getName(),
                                endpoints,
                                certificates.ca(),
                                certificates.certificate("client"),
                                certificates.key("client"),
                                password));
        Thread.ofPlatform().daemon().start(() -> collect(process));
    }

    private void collect(Process process) {
        try {
            for (String line; (line = process.inputReader().readLine()) != null; ) {
                String[] fields = line.split(" ");
                acknowledged.put(fields[0], Long.parseLong(fields[1]));
            }
        } catch (IOException e) {
            // The process has been killed.
        }
    }

    /** Returns the revisions of the writes that have been acknowledged so far, by key. */
    Map<String, Long> acknowledged() {
        return Map.copyOf(acknowledged);
    }

    static void main(String[] args) throws IOException {
        var tls =
                ClientTlsConfig.forMutualTls(Path.of(args[1]), Path.of(args[2]), Path.of(args[3]));
        Client client =
                Client.connect(
                        ClientConfig.of(args[0].split(","))
                                .withTls(tls)
                                .withCredentials("root", args[4])
                                .withKeepAlive(Duration.ofSeconds(10), TIMEOUT)
                                .withTimeouts(TIMEOUT, TIMEOUT));
        System.out.println("ready");
        AtomicLong sequence = new AtomicLong();
        for (int i = 0; i < WRITERS; i++) {
            Thread.ofPlatform().daemon().start(() -> write(client, sequence));
        }
        System.in.readAllBytes();
    }

    private static void write(Client client, AtomicLong sequence) {
        while (true) {
            String key = PREFIX + sequence.incrementAndGet();
            try {
                long revision = client.kv().put(key, VALUE).getHeader().getRevision();
                System.out.println(key + " " + revision);
            } catch (StatusRuntimeException e) {
                // The write may or may not have been applied.
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }
}
