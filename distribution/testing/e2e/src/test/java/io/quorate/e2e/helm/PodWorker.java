package io.quorate.e2e.helm;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.NamespaceNetwork.Host;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Supervises one pod until it is deleted: runs its probes, reports its status, and refreshes its
 * ConfigMaps and Secrets. It throws where a kubelet would restart or kill the container, because
 * the tests give no reason for that.
 */
final class PodWorker implements Runnable {
    /**
     * Pods see a changed ConfigMap late, and at different times. A kubelet takes about a minute.
     */
    private static final Duration VOLUME_REFRESH_INTERVAL = Duration.ofSeconds(3);

    private final Namespace namespace;
    private final Host node;
    private final String address;
    private final Container container;

    private volatile Json pod;
    private volatile boolean killed;

    PodWorker(Namespace namespace, Host node, Json pod, String address, Container container) {
        this.namespace = namespace;
        this.node = node;
        this.pod = pod;
        this.address = address;
        this.container = container;
    }

    /** Passes on the latest version of the pod. */
    void update(Json latest) {
        pod = latest;
    }

    @Override
    public void run() {
        supervise();
        if (killed) return;
        container.stop(Duration.ofSeconds(pod.number("metadata.deletionGracePeriodSeconds")));
        namespace.send(
                "DELETE",
                "pods/" + pod.name(),
                "{\"gracePeriodSeconds\": 0, \"preconditions\": {\"uid\": \"" + pod.uid() + "\"}}");
    }

    private void supervise() {
        var startup = new Probe("startupProbe");
        var liveness = new Probe("livenessProbe");
        var readiness = new Probe("readinessProbe");
        boolean ready = false;
        report(ready);
        Instant nextRefresh = Instant.now();
        while (!killed && !pod.isTerminating()) {
            assertTrue(container.isRunning(), pod.name() + " has exited");
            if (startup.hasSucceeded) {
                liveness.runIfDue();
                readiness.runIfDue();
            } else {
                startup.runIfDue();
            }
            assertTrue(!startup.isFailing(), pod.name() + " has failed its startup probe");
            assertTrue(!liveness.isFailing(), pod.name() + " has failed its liveness probe");
            if (ready != (readiness.hasSucceeded && !readiness.isFailing())) {
                ready = !ready;
                report(ready);
            }
            if (Instant.now().isAfter(nextRefresh)) {
                container.refreshVolumes();
                nextRefresh = Instant.now().plus(VOLUME_REFRESH_INTERVAL);
            }
            LockSupport.parkNanos(Kubelet.POLL_INTERVAL.toNanos());
        }
    }

    private void report(boolean ready) {
        namespace.send(
                "PATCH",
                "pods/" + pod.name() + "/status",
                """
                {"status": {"phase": "Running", "podIP": "%s", "podIPs": [{"ip": "%<s"}],
                 "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}
                """
                        .formatted(
                                address,
                                ready ? "True" : "False",
                                Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    }

    /** Ends the container and the supervision. */
    void kill() {
        killed = true;
        container.kill();
    }

    String logTail() {
        return "\n--- %s %s\n%s".formatted(address, pod.name(), container.logTail());
    }

    /** An HTTP probe. One that the container does not declare always succeeds. */
    private final class Probe {
        private final Json spec;
        private boolean hasSucceeded;
        private int consecutiveFailures;
        private Instant due = Instant.MIN;

        Probe(String field) {
            spec = container.spec().at(field);
            hasSucceeded = !spec.has("httpGet");
        }

        void runIfDue() {
            if (!spec.has("httpGet") || Instant.now().isBefore(due)) return;
            due = Instant.now().plusSeconds(spec.number("periodSeconds"));
            long port =
                    container.spec().list("ports").stream()
                            .filter(named -> named.text("name").equals(spec.text("httpGet.port")))
                            .findFirst()
                            .orElseThrow()
                            .number("containerPort");
            String path = spec.text("httpGet.path");
            long timeout = spec.number("timeoutSeconds");
            boolean success = Kubelet.httpGet(node, address, port, path, timeout).exitCode() == 0;
            hasSucceeded |= success;
            consecutiveFailures = success ? 0 : consecutiveFailures + 1;
        }

        boolean isFailing() {
            return consecutiveFailures > 0
                    && consecutiveFailures >= spec.number("failureThreshold");
        }
    }
}
