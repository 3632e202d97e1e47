package io.quorate.e2e.helm;

import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.NamespaceNetwork;
import io.quorate.e2e.framework.NamespaceNetwork.Host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Plays the scheduler, the kubelet and the cluster's DNS for one namespace, on one node. Each pod
 * gets a new address in a {@link NamespaceNetwork}, and a {@link PodWorker} runs it.
 *
 * <p>DNS is a hosts file that follows the EndpointSlices. There is no kube-proxy, so the name of a
 * Service resolves to its ready pods.
 */
final class Kubelet implements AutoCloseable {
    static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /** The hosts file is a mount point. It is overwritten in place, and must never be truncated. */
    private static final int HOSTS_FILE_BYTES = 4096;

    private final Namespace namespace;
    private final Path directory;
    private final Map<String, Path> images;
    private final NamespaceNetwork network;
    private final Host node;
    private final Volumes volumes;
    private final Thread thread;

    /** The workers by pod UID, including those that have ended. */
    private final Map<String, PodWorker> workers = new ConcurrentHashMap<>();

    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private volatile boolean closed;

    /**
     * Starts the node, or skips the test if namespaces are unavailable.
     *
     * @param images for each image name, the program that it has as {@code /usr/local/bin/etcd}
     */
    Kubelet(Namespace namespace, Path directory, Map<String, Path> images) throws IOException {
        this.namespace = namespace;
        this.directory = directory;
        this.images = images;
        this.volumes = new Volumes(namespace, directory);
        network = NamespaceNetwork.withAllUsers(directory);
        node = network.addHost("10.0.1.1");
        node.run("mount --bind " + Files.createFile(directory.resolve("hosts")) + " /etc/hosts");
        namespace.send(
                "POST",
                "/api/v1/nodes",
                "{\"metadata\": {\"name\": \"" + namespace.name() + "\"}}");
        thread = startThread(this::run);
    }

    /** Returns the host from which probes and clients connect. */
    Host node() {
        return node;
    }

    Volumes volumes() {
        return volumes;
    }

    /** Sends a GET request to a pod. The exit code is 0 for a successful response. */
    Exec.Result httpGet(Json pod, long port, String path) {
        return httpGet(node, pod.text("status.podIP"), port, path, 30);
    }

    static Exec.Result httpGet(Host from, String address, long port, String path, long seconds) {
        return from.tryRun(
                "curl -sS --noproxy '*' --fail-with-body --max-time %d http://%s:%d%s"
                        .formatted(seconds, address, port, path));
    }

    /** Waits for a condition. Fails at once if a container has failed. */
    void await(String description, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!failure.isDone() && !condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("timed out waiting for " + description + logs());
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        if (failure.isDone()) {
            throw new AssertionError(
                    "failed while waiting for " + description + logs(), failure.join());
        }
    }

    private String logs() {
        return workers.values().stream()
                .map(PodWorker::logTail)
                .sorted()
                .collect(Collectors.joining());
    }

    private Thread startThread(Runnable task) {
        return Thread.ofPlatform()
                .daemon()
                .uncaughtExceptionHandler((_, e) -> failure.complete(e))
                .start(task);
    }

    private void run() {
        try {
            while (!closed) {
                for (Json pod : namespace.list("pods")) {
                    if (workers.containsKey(pod.uid())) {
                        workers.get(pod.uid()).update(pod);
                    } else if (!pod.isTerminating() && volumes.areAvailable(pod)) {
                        schedule(pod);
                    }
                }
                updateDns();
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void schedule(Json pod) throws IOException {
        String binding =
                """
                {"metadata": {"name": "%s", "uid": "%s"}, "target": {"name": "%s"}}
                """
                        .formatted(pod.name(), pod.uid(), namespace.name());
        // The pod may have been deleted in the meantime.
        if (namespace.trySend("POST", "pods/" + pod.name() + "/binding", binding).status() != 201) {
            return;
        }
        String address = "10.0.1." + (100 + workers.size());
        Path podDirectory = Files.createDirectory(directory.resolve(address + "-" + pod.name()));
        var container = new Container(pod, podDirectory, network.addHost(address), volumes, images);
        var worker = new PodWorker(namespace, node, pod, address, container);
        workers.put(pod.uid(), worker);
        startThread(worker);
    }

    private void updateDns() throws IOException {
        List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (Json slice : namespace.list("endpointslices")) {
            String service = slice.map("metadata.labels").get("kubernetes.io/service-name");
            String domain = service + "." + namespace.name() + ".svc.cluster.local";
            for (Json endpoint : slice.list("endpoints")) {
                if (!endpoint.is("conditions.ready")) continue;
                String host = endpoint.has("hostname") ? endpoint.text("hostname") + "." : "";
                lines.add(endpoint.texts("addresses").getFirst() + " " + host + domain);
            }
        }
        String text = String.join("\n", lines) + "\n";
        Files.writeString(
                directory.resolve("hosts"),
                text + " ".repeat(HOSTS_FILE_BYTES - text.length()),
                StandardOpenOption.WRITE);
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        workers.values().forEach(PodWorker::kill);
        network.close();
    }
}
