package io.quorate.e2e.helm;

import static io.quorate.e2e.helm.Namespace.assertFailed;
import static io.quorate.e2e.helm.Namespace.succeeded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Follows docs/operations/helm.md, with pods that {@link Kubelet} runs. */
@Tag("ci")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class ChartLifecycleIT {
    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final String PASSWORD = "root-password";
    private static final int METRICS_PORT = 2381;
    private static final long RESTORE_REVISION_BUMP = 1_000_000_000;

    private static final String SAVE_CPU_TIME =
            """
            extraEnv:
              - {name: QUORATE_JAVA_OPTS, value: -XX:TieredStopAtLevel=1}
              - {name: ETCD_BCRYPT_COST, value: "4"}
            """;

    private static ControlPlane controlPlane;

    private Namespace namespace;
    private Kubelet kubelet;
    private ClientLoad load;
    private String scheme = "http";
    private String tlsFlags = "";

    @BeforeAll
    static void startControlPlane() throws Exception {
        controlPlane = new ControlPlane(MEMBERS);
    }

    @AfterAll
    static void stopControlPlane() {
        if (controlPlane != null) controlPlane.close();
    }

    @AfterEach
    void stopKubelet() {
        if (kubelet != null) kubelet.close();
    }

    private void startKubelet(String namespaceName) throws IOException {
        namespace = controlPlane.createNamespace(namespaceName);
        namespace.createSecret("etcd-root", Map.of("password", PASSWORD));
        kubelet =
                new Kubelet(
                        namespace,
                        MEMBERS.newDirectory("kubelet"),
                        Map.of(
                                "quorate:" + ReleaseArtifacts.imageTag(ReleaseArtifacts.VERSION),
                                Binaries.quorate(),
                                "etcd:3.7",
                                Binaries.etcd37()));
    }

    @Test
    void clusterIsUpdatedHealedScaledAndRestoredUnderLoad() throws Exception {
        startKubelet("production");
        install();
        updateAllPods();
        deleteOneVolume();
        scaleUpAndDown();
        deleteAllVolumesAndRestore();
        // Stopping a container checks its peak memory use.
        uninstall();
    }

    private void install() throws Exception {
        Certificates certificates = new Certificates(MEMBERS.newDirectory("certificates"));
        certificates.issueForDnsNames("server", podHost("*"), serviceHost());
        certificates.issueForDnsNames("peer", podHost("*"));
        certificates.issueForJdk("client");
        for (String name : List.of("server", "peer")) {
            namespace.createSecret(
                    name,
                    Map.of(
                            "ca.crt", Files.readString(Path.of(certificates.ca())),
                            "tls.crt", Files.readString(Path.of(certificates.certificate(name))),
                            "tls.key", Files.readString(Path.of(certificates.key(name)))));
        }
        namespace.createClaim("backup");
        scheme = "https";
        tlsFlags =
                "--cacert %s --cert %s --key %s"
                        .formatted(
                                certificates.ca(),
                                certificates.certificate("client"),
                                certificates.key("client"));
        String endpoints =
                IntStream.range(0, 5).mapToObj(this::podUrl).collect(Collectors.joining(","));
        load = new ClientLoad(kubelet.node(), endpoints, certificates, PASSWORD);

        succeeded(
                namespace.install(
                        SAVE_CPU_TIME
                                + """
                                tls:
                                  client: {existingSecret: server, clientCertAuth: true}
                                  peer: {existingSecret: peer}
                                auth: {existingSecret: etcd-root}
                                backup: {url: "file:///backup/production", existingClaim: backup}
                                """));
        awaitCluster("install", 3);
        assertNoWriteLost(3, _ -> true);

        assertFailed("permission denied", tryEtcdctl(serviceUrl(), "get key"));
        // Clients and peers have the same CA here, so only the name keeps a client out.
        String askPeerPort =
                "curl -fsS --noproxy '*' %s https://" + podHost("etcd-0") + ":2380/version";
        succeeded(
                kubelet.node()
                        .tryRun(askPeerPort.formatted(tlsFlags.replace("/client.", "/peer."))));
        assertFailed("curl: (", kubelet.node().tryRun(askPeerPort.formatted(tlsFlags)));
        kubelet.await(
                "the disruption budget",
                () ->
                        namespace
                                        .get("poddisruptionbudgets/etcd")
                                        .number("status.disruptionsAllowed")
                                == 1);
    }

    private void updateAllPods() {
        Map<String, String> members = memberIds();
        Set<String> oldPods = podUids();
        succeeded(namespace.upgrade("extraArgs={--quota-backend-bytes=4294967296}"));
        awaitCluster("rolling update", 3);
        assertTrue(podUids().stream().noneMatch(oldPods::contains));
        assertEquals(members, memberIds());
        assertNoWriteLost(3, _ -> true);
    }

    private void deleteOneVolume() {
        Map<String, String> before = memberIds();
        // An empty first pod is the one that could take itself for a new cluster.
        deleteVolumes(List.of("etcd-0"));
        awaitCluster("lost volume", 3);
        Map<String, String> after = memberIds();
        assertNotEquals(before.remove("etcd-0"), after.remove("etcd-0"));
        assertEquals(before, after);
        assertNoWriteLost(3, _ -> true);
    }

    private void scaleUpAndDown() {
        Map<String, String> members = memberIds();
        Set<String> pods = podUids();
        for (int size : List.of(5, 3)) {
            succeeded(namespace.upgrade("replicaCount=" + size));
            awaitCluster("scale to " + size, size);
            assertNoWriteLost(size, _ -> true);
        }
        assertEquals(members, memberIds());
        assertEquals(pods, podUids());
    }

    private void deleteAllVolumesAndRestore() {
        long backedUp = load.acknowledged().values().stream().max(Long::compare).orElseThrow();
        kubelet.await(
                "the backup",
                () ->
                        metrics(pods().getFirst()).stream()
                                .filter(line -> line.startsWith("quorate_backup_last_revision "))
                                .anyMatch(line ->
                                        Double.parseDouble(line.split(" ")[1]) >= backedUp));
        namespace.delete("persistentvolumeclaims/data-etcd-3");
        namespace.delete("persistentvolumeclaims/data-etcd-4");
        deleteVolumes(List.of("etcd-0", "etcd-1", "etcd-2"));
        kubelet.await(
                "all pods to ask for a restore",
                () ->
                        pods().stream()
                                        .map(pod -> kubelet.httpGet(pod, METRICS_PORT, "/readyz"))
                                        .filter(probe -> probe.exitCode() != 0)
                                        .filter(probe -> probe.stdout().contains("restore-id=1"))
                                        .count()
                                == 3);

        Set<String> pods = podUids();
        succeeded(namespace.upgrade("restore.id=1"));
        awaitCluster("restore", 3);
        assertEquals(pods, podUids());
        assertNoWriteLost(3, revision -> revision <= backedUp || revision > RESTORE_REVISION_BUMP);
        assertTrue(
                load.acknowledged().values().stream()
                        .anyMatch(revision -> revision > RESTORE_REVISION_BUMP));
    }

    @Test
    void volumesOfBitnamiChartAreTakenOverAndScaledToOneMemberInTwoSteps() throws Exception {
        startKubelet("migration");
        Path standIn =
                Namespace.REPOSITORY.resolve(
                        "distribution/testing/e2e/src/test/resources/bitnami-layout");
        succeeded(namespace.helm("", "install", "etcd", standIn.toString()));
        awaitRollout(3);
        kubelet.await(
                "the Service", () -> tryEtcdctl(serviceUrl(), "put key value").exitCode() == 0);
        for (String command :
                List.of("user add root:" + PASSWORD, "user grant-role root root", "auth enable")) {
            succeeded(tryEtcdctl(podUrl(0), command));
        }
        Map<String, String> members = memberIds();
        String stored =
                etcdctl(podUrl(0), "get key -w fields | grep -E 'ClusterID|Revision|Value'");

        assertFailed("belongs to another chart", namespace.upgrade("replicaCount=3"));
        uninstall();
        succeeded(
                namespace.install(
                        SAVE_CPU_TIME
                                + """
                                auth: {existingSecret: etcd-root}
                                podSecurityContext: {runAsUser: 1001, runAsGroup: 1001, fsGroup: 1001}
                                """));
        awaitCluster("takeover", 3);
        assertEquals(members, memberIds());
        assertEquals(
                stored,
                etcdctl(podUrl(2), "get key -w fields | grep -E 'ClusterID|Revision|Value'"));

        assertFailed("would lose the quorum", namespace.upgrade("replicaCount=1"));
        succeeded(namespace.upgrade("clusterSize=1"));
        kubelet.await(
                "two pods to become unready",
                () -> namespace.get("statefulsets/etcd").number("status.readyReplicas") == 1);
        succeeded(namespace.upgrade("replicaCount=1,clusterSize=0"));
        awaitCluster("scale to 1", 1);

        switchToXodusWithPluginVolume();
        assertEquals(
                stored,
                etcdctl(podUrl(0), "get key -w fields | grep -E 'ClusterID|Revision|Value'"));
    }

    /** The member starts only if it finds the required plugin. */
    private void switchToXodusWithPluginVolume() throws IOException {
        ReleaseArtifacts.sh(
                kubelet.volumes().directoryOf(namespace.createClaim("plugins")),
                "mkdir lost+found; cp -R \"$1\" installed",
                Namespace.REPOSITORY.resolve("backends/backup-s3/target/plugin"));
        succeeded(
                namespace.upgrade(
                        "storage.backend=xodus,plugins.required={s3},plugins.subPath=installed,"
                                + "plugins.volume.persistentVolumeClaim.claimName=plugins",
                        "--wait"));
        awaitCluster("change of the backend", 1);
        assertTrue(
                metrics(pods().getFirst()).stream()
                        .anyMatch(line -> line.contains("backend=\"xodus\"")));
    }

    /** Helm 4.2's {@code --wait} can give up at once on a resource that is still terminating. */
    private void uninstall() {
        succeeded(namespace.helm("", "uninstall", "etcd"));
        kubelet.await("the pods to stop", () -> pods().isEmpty());
    }

    /** Deletes pods with their claims, and waits until the pods are gone. */
    private void deleteVolumes(List<String> podNames) {
        Set<String> uids =
                podNames.stream()
                        .map(name -> namespace.get("pods/" + name).uid())
                        .collect(Collectors.toSet());
        podNames.forEach(name -> namespace.delete("persistentvolumeclaims/data-" + name));
        podNames.forEach(name -> namespace.delete("pods/" + name));
        kubelet.await("the pods to stop", () -> podUids().stream().noneMatch(uids::contains));
    }

    /** Waits until this many pods are up to date and ready. */
    private void awaitRollout(int size) {
        kubelet.await(
                size + " ready pods",
                () -> {
                    Json set = namespace.get("statefulsets/etcd");
                    return set.number("status.observedGeneration")
                                    == set.number("metadata.generation")
                            && set.number("status.replicas") == size
                            && set.number("status.updatedReplicas") == size
                            && set.number("status.readyReplicas") == size;
                });
    }

    /** Waits for the rollout, and until its pods are the voters and report a stable cluster. */
    private void awaitCluster(String step, int size) {
        awaitRollout(size);
        List<String> stable =
                List.of(
                        "quorate_membership_desired_size " + size,
                        "quorate_membership_activity{activity=\"stable\"} 1");
        for (Json pod : pods()) {
            kubelet.await(step + " on " + pod.name(), () -> metrics(pod).containsAll(stable));
        }
        assertEquals(
                IntStream.range(0, size).mapToObj(i -> "etcd-" + i).toList(),
                List.copyOf(memberIds().keySet()));
        System.out.printf("%tT %s: done%n", LocalTime.now(), step);
    }

    /** Waits for more writes, and asserts that each member has those with a matching revision. */
    private void assertNoWriteLost(int size, LongPredicate revisions) {
        int goal = load.acknowledged().size() + 50;
        kubelet.await("more writes", () -> load.acknowledged().size() >= goal);
        Map<String, Long> expected = load.acknowledged();
        for (int ordinal = 0; ordinal < size; ordinal++) {
            Map<String, Long> stored = new HashMap<>();
            String range =
                    etcdctl(
                            podUrl(ordinal),
                            "get -w json --keys-only --prefix " + ClientLoad.PREFIX);
            for (Json entry : new Json(JsonReader.parse(range)).list("kvs")) {
                String key =
                        new String(
                                Base64.getDecoder().decode(entry.text("key")),
                                StandardCharsets.UTF_8);
                stored.put(key, entry.number("mod_revision"));
            }
            expected.forEach((key, revision) -> {
                if (revisions.test(revision)) assertEquals(revision, stored.get(key), key);
            });
        }
        System.out.printf("%tT %d writes acknowledged%n", LocalTime.now(), expected.size());
    }

    /** Returns the member IDs by name, and asserts that all members are started voters. */
    private Map<String, String> memberIds() {
        Map<String, String> ids = new TreeMap<>();
        for (String line : etcdctl(serviceUrl(), "member list").lines().toList()) {
            String[] fields = line.split(", ");
            assertEquals(List.of("started", "false"), List.of(fields[1], fields[5]), line);
            assertEquals(scheme + "://" + podHost(fields[2]) + ":2379", fields[4], line);
            ids.put(fields[2], fields[0]);
        }
        return ids;
    }

    /** Returns the lines of a pod's metrics, or none if it does not respond. */
    private List<String> metrics(Json pod) {
        return kubelet.httpGet(pod, METRICS_PORT, "/metrics").stdout().lines().toList();
    }

    /** Runs a read-only command as root until it succeeds. A busy machine can cause elections. */
    private String etcdctl(String endpoint, String arguments) {
        AtomicReference<Exec.Result> result = new AtomicReference<>();
        kubelet.await(
                "etcdctl " + arguments,
                () ->
                        result.updateAndGet(_ ->
                                        tryEtcdctl(
                                                endpoint,
                                                "--user root:" + PASSWORD + " " + arguments))
                                        .exitCode()
                                == 0);
        return result.get().stdout();
    }

    private Exec.Result tryEtcdctl(String endpoint, String arguments) {
        return kubelet.node()
                .tryRun(
                        "env -i %s --dial-timeout 20s --command-timeout 20s %s --endpoints %s %s"
                                .formatted(Binaries.etcdctl37(), tlsFlags, endpoint, arguments));
    }

    private List<Json> pods() {
        return namespace.list("pods");
    }

    private Set<String> podUids() {
        return pods().stream().map(Json::uid).collect(Collectors.toSet());
    }

    private String podHost(String pod) {
        return pod + ".etcd-headless." + namespace.name() + ".svc.cluster.local";
    }

    private String podUrl(int ordinal) {
        return scheme + "://" + podHost("etcd-" + ordinal) + ":2379";
    }

    private String serviceHost() {
        return "etcd." + namespace.name() + ".svc.cluster.local";
    }

    private String serviceUrl() {
        return scheme + "://" + serviceHost() + ":2379";
    }
}
