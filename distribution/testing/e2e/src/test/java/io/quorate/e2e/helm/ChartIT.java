package io.quorate.e2e.helm;

import static io.quorate.e2e.helm.Namespace.CHART;
import static io.quorate.e2e.helm.Namespace.assertFailed;
import static io.quorate.e2e.helm.Namespace.succeeded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Renders the Helm chart, and installs it on a real API server. No pod runs. */
@Tag("nightly")
final class ChartIT {
    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final String MANIFEST_HEADER =
            """
            # Three members without client TLS. See "Install without Helm" in docs/operations/helm.md.
            # This is the chart's output. To regenerate it, run ChartIT with -Dquorate.write.docs=true.
            """;

    private static final String ALL_FEATURES =
            """
            replicaCount: 5
            readReplicas: {count: 2, nodeSelector: {zone: remote}}
            image: {repository: example.com/acme-store, tag: "1.0", pullSecrets: [registry]}
            resources: {limits: {memory: 1.5Gi}}
            persistence: {size: 20Gi, storageClass: fast}
            storage: {backend: xodus, settings: {xodus.state.cache-bytes: 64MiB}}
            tls:
              client: {issuerRef: {name: clients}, extraDnsNames: [etcd.example.com], clientCertAuth: true}
              peer: {issuerRef: {name: peers, kind: ClusterIssuer}}
            auth: {existingSecret: root, passwordKey: etcd-root-password}
            plugins: {required: [ldap], volume: {persistentVolumeClaim: {claimName: plugins}}}
            backup: {url: "s3://bucket/etcd", credentialsSecret: aws, settings: {s3.region: eu-west-1}}
            restore: {id: 2, revision: 12345678901, history: 5c1f0e9ab2d47a63}
            metrics:
              serviceMonitor: {enabled: true, labels: {release: prometheus}}
              prometheusRule: {enabled: true}
            podAntiAffinity: preferred
            nodeSelector: {disk: ssd}
            tolerations: [{key: dedicated, operator: Exists}]
            priorityClassName: system-cluster-critical
            serviceAccountName: default
            podLabels: {team: storage}
            podAnnotations: {note: "true"}
            podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
            extraArgs: [--auto-compaction-retention=1h]
            extraEnv: [{name: ETCD_LOG_LEVEL, value: warn}]
            extraVolumes: [{name: keys, secret: {secretName: keys}}]
            extraVolumeMounts: [{name: keys, mountPath: /keys}]
            """;

    private static ControlPlane controlPlane;
    private static Namespace namespace;

    @BeforeAll
    static void startControlPlane() throws Exception {
        controlPlane = new ControlPlane(MEMBERS);
        namespace = controlPlane.createNamespace("etcd");
        defineResource("cert-manager.io", "Certificate");
        defineResource("monitoring.coreos.com", "ServiceMonitor");
        defineResource("monitoring.coreos.com", "PrometheusRule");
    }

    /** Creates a custom resource definition that accepts any content. */
    private static void defineResource(String group, String kind) {
        String plural = kind.toLowerCase(Locale.ROOT) + "s";
        namespace.send(
                "POST",
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                """
                {"metadata": {"name": "%1$s.%2$s"},
                 "spec": {"group": "%2$s", "scope": "Namespaced", "names": {"plural": "%1$s", "kind": "%3$s"},
                  "versions": [{"name": "v1", "served": true, "storage": true, "schema":
                   {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
                """
                        .formatted(plural, group, kind));
        Wait.until(() -> namespace.find(plural).isPresent(), () -> ": " + plural);
    }

    @AfterAll
    static void stopControlPlane() {
        if (controlPlane != null) controlPlane.close();
    }

    @Test
    void chartPassesLint() {
        for (String values : List.of("", ALL_FEATURES)) {
            succeeded(namespace.helm(values, "lint", "--strict", CHART.toString(), "--values=-"));
        }
    }

    @Test
    void versionsAndAlertRulesAreThoseOfTheDistribution() throws IOException {
        List<String> metadata = Files.readAllLines(CHART.resolve("Chart.yaml"));
        assertTrue(metadata.contains("version: " + ReleaseArtifacts.VERSION));
        assertTrue(
                metadata.contains(
                        "appVersion: " + ReleaseArtifacts.imageTag(ReleaseArtifacts.VERSION)));
        assertGenerated(
                CHART.resolve("alerts.yml"),
                Files.readString(
                        CHART.resolve("../../tarball/src/home/conf/monitoring/alerts.yml")));
    }

    @Test
    void plainManifestIsTheChartsOutput() throws IOException {
        String rendered = succeeded(template("membership.existingSecret=etcd-membership"));
        assertGenerated(
                CHART.resolveSibling("manifest.yaml"),
                MANIFEST_HEADER + rendered.replaceAll("(?m)^(# Source: .*)?\n", ""));
    }

    private static void assertGenerated(Path file, String content) throws IOException {
        if (Boolean.getBoolean("quorate.write.docs")) Files.writeString(file, content);
        assertEquals(
                content,
                Files.readString(file),
                file + " is out of date; run ChartIT with -Dquorate.write.docs=true");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    auth.rbac.rootPassword=x                               | additional properties 'rbac' not allowed
                    disasterRecovery.enabled=true                          | additional properties 'disasterRecovery' not allowed
                    replicaCount=10                                        | '/replicaCount': maximum: got 10, want 9
                    resources.limits.memory=null                           | missing property 'memory'
                    resources.limits.memory=0.2Gi                          | set it to at least 256Mi
                    restore.id=1,restore.time=yesterday                    | '/restore/time'
                    restore.id=1,restore.time=2026-12-01T08:30:00+25:00    | '/restore/time'
                    backup.url=s3://a,restore.id=1,restore.time=2026-02-30T08:30:00Z | does not exist
                    backup.url=s3://a,restore.id=1,restore.time=2026-12-01T25:61:00Z | does not exist
                    extraArgs={--memory-limit=1GiB}                        | set ETCD_MEMORY_LIMIT in extraEnv
                    fullnameOverride=etcd.prod                             | cannot name a StatefulSet
                    clusterSize=5                                          | clusterSize exceeds replicaCount
                    readReplicas.count=9                                   | '/readReplicas/count': maximum: got 9, want 8
                    extraArgs={--replica}                                  | set readReplicas.count
                    storage.backend=memory                                 | use file or xodus
                    extraArgs={--initial-cluster-state=existing}           | extraArgs contains --initial-cluster-state=existing
                    tls.peer.existingSecret=a,tls.peer.issuerRef.name=b    | tls.peer has both existingSecret and issuerRef
                    tls.client.clientCertAuth=true                         | clientCertAuth needs TLS
                    tls.client.extraDnsNames={a}                           | applies only to cert-manager
                    tls.peer.existingSecret=a,membership.existingSecret=b  | is not used with peer TLS
                    tls.peer.existingSecret=a,membership.httpPeerUrls=true | needs https peer URLs
                    membership.allowUnauthenticatedPeers=true              | only for a cluster with http peer URLs
                    metrics.prometheusRule.enabled=true                    | set metrics.serviceMonitor.enabled=true
                    backup.url=file:///backup/a                            | needs both backup.existingClaim and backup.url
                    backup.url=file:///tmp/a,backup.existingClaim=a        | needs both backup.existingClaim and backup.url
                    backup.credentialsSecret=a                             | only for S3
                    witness.url=file:///witness/a                          | needs both witness.existingClaim and witness.url
                    witness.url=file:///tmp/a,witness.existingClaim=a      | needs both witness.existingClaim and witness.url
                    witness.credentialsSecret=a                            | witness.credentialsSecret is only for S3
                    witness.settings.a=b                                   | set witness.url
                    restore.id=1                                           | set backup.url
                    restore.revision=5                                     | needs a positive restore.id
                    backup.url=s3://a,restore.id=1,restore.revision=5,restore.time=2026-12-01T08:30:00Z | both revision and time
                    """)
    void invalidValuesAreRejected(String values, String message) {
        assertFailed(message, template(values));
    }

    @ParameterizedTest
    @CsvSource({
        "resources.limits.memory=256Mi, 256Mi",
        "resources.limits.memory=300Mi, 256Mi",
        "resources.limits.memory=1.5Gi, 1408Mi",
        "resources.limits.memory=2T, 1907220Mi",
        "'extraEnv[0].name=ETCD_MEMORY_LIMIT,extraEnv[0].value=300Mi', 300Mi"
    })
    void memberLeavesMemoryForEtcdctl(String values, String memberLimit) {
        assertEquals(
                List.of(memberLimit),
                Pattern.compile("ETCD_MEMORY_LIMIT,?\\s+value: (\\w+)")
                        .matcher(succeeded(template(values)))
                        .results()
                        .map(match -> match.group(1))
                        .toList());
    }

    @Test
    void onlyANewReleaseWithoutItsOwnSettingGetsCompaction() {
        String bounded = "--auto-compaction-mode=bounded";
        assertTrue(succeeded(template("replicaCount=3")).contains(bounded));
        String variable = "extraEnv[0].name=ETCD_AUTO_COMPACTION_MODE,extraEnv[0].value=revision";
        assertFalse(succeeded(template(variable)).contains("--auto-compaction"));

        Namespace old = controlPlane.createNamespace("uncompacted");
        succeeded(old.install("extraArgs: [--auto-compaction-retention=0]"));
        succeeded(old.upgrade("extraArgs={--log-level=info}"));
        List<String> args =
                old.get("statefulsets/etcd")
                        .list("spec.template.spec.containers")
                        .getFirst()
                        .texts("args");
        assertFalse(args.toString().contains("--auto-compaction"), args::toString);
    }

    @Test
    void twoMembersGetTheirWitness() {
        Namespace pair = controlPlane.createNamespace("pair");
        String notes =
                succeeded(
                        pair.install(
                                """
                                replicaCount: 2
                                witness: {url: "s3://bucket/etcd", credentialsSecret: aws, settings: {s3.region: eu-west-1}}
                                """));
        assertFalse(notes.contains("witness.url"), notes);
        Json pod = awaitFirstPod(pair);
        List<String> args = pod.list("spec.containers").getFirst().texts("args");
        assertTrue(
                args.containsAll(
                        List.of(
                                "--plugins=s3",
                                "--witness-url=s3://bucket/etcd",
                                "--witness-setting=s3.credentials-file=/etc/etcd/witness-s3/credentials",
                                "--witness-setting=s3.region=eu-west-1")),
                args::toString);
        assertTrue(
                pod.list("spec.volumes").stream()
                        .anyMatch(volume -> volume.text("secret.secretName").equals("aws")));
        notes = succeeded(controlPlane.createNamespace("bare").install("replicaCount: 2"));
        assertTrue(notes.contains("Without witness.url"), notes);

        String values = "witness.url=file:///witness/a,witness.existingClaim=share";
        String rendered = succeeded(template(values + ",readReplicas.count=1"));
        // Only the voters use it.
        assertEquals(1, rendered.lines().filter(line -> line.contains("--witness-url")).count());
        assertTrue(rendered.contains("{name: witness, mountPath: /witness}"), rendered);
        assertTrue(rendered.contains("{claimName: \"share\"}"), rendered);
    }

    private static Exec.Result template(String values) {
        return namespace.helm("", "template", "etcd", CHART.toString(), "--set", values);
    }

    @Test
    void upgradesKeepMembershipSecretAndCannotLoseQuorum() {
        assertTrue(
                succeeded(namespace.install(""))
                        .contains("http://etcd.etcd.svc.cluster.local:2379"));
        awaitFirstPod(namespace);
        String secret = namespace.get("secrets/etcd-membership").text("data.secret");
        assertEquals(64, secret.length());
        Object podTemplate = namespace.get("statefulsets/etcd").at("spec.template");

        assertFailed(
                "switch between certificates", namespace.upgrade("tls.peer.existingSecret=peer"));
        assertFailed("change of their peer URLs", namespace.upgrade("clusterDomain=other"));
        succeeded(namespace.upgrade("replicaCount=4"));
        assertFailed("replicaCount=4 and clusterSize=2", namespace.upgrade("replicaCount=2"));
        succeeded(namespace.upgrade("clusterSize=2"));
        reportReadyPods(4);
        assertFailed(
                "until the other pods are unready",
                namespace.upgrade("replicaCount=2,clusterSize=0"));
        reportReadyPods(2);
        succeeded(namespace.upgrade("replicaCount=2,clusterSize=0"));

        assertEquals(secret, namespace.get("secrets/etcd-membership").text("data.secret"));
        assertEquals(podTemplate, namespace.get("statefulsets/etcd").at("spec.template"));
    }

    @Test
    void membershipSecretCanBeRotatedUnlessTheChartCannotReadIt() {
        String secret = "secrets/etcd-membership";
        Namespace rotated = controlPlane.createNamespace("rotated");
        succeeded(rotated.install(""));

        rotated.send(
                "PATCH", secret, "{\"stringData\": {\"secret\": \"" + "new".repeat(16) + "\"}}");
        succeeded(rotated.upgrade("replicaCount=3"));
        assertEquals("bmV3".repeat(16), rotated.get(secret).text("data.secret"));

        rotated.send("PATCH", secret, "{\"immutable\": true}");
        succeeded(rotated.upgrade("replicaCount=3"));
        assertTrue(succeeded(template("replicaCount=3")).contains("\nimmutable: true\n"));
    }

    @Test
    void peerPortRequiresTlsOnlyOnceAllMembersAcceptIt() {
        assertTrue(succeeded(template("replicaCount=3")).contains("--listen-peer-urls=https://"));

        Namespace plain = controlPlane.createNamespace("plain");
        succeeded(
                plain.install("membership: {httpPeerUrls: true, allowUnauthenticatedPeers: true}"));
        awaitFirstPod(plain);
        String close = "membership.allowUnauthenticatedPeers=false";
        succeeded(plain.upgrade(close));
        List<String> args =
                plain.get("statefulsets/etcd")
                        .list("spec.template.spec.containers")
                        .getFirst()
                        .texts("args");
        assertTrue(args.contains("--listen-peer-urls=https://0.0.0.0:2380"), args::toString);

        // The members of an earlier chart listen in plaintext, and lack the flag.
        plain.send(
                "PATCH",
                "statefulsets/etcd",
                """
                {"spec": {"template": {"spec": {"containers":
                 [{"name": "etcd", "image": "a", "args": ["--listen-peer-urls=http://0.0.0.0:2380"]}]}}}}
                """);
        assertFailed("do not accept TLS from their peers", plain.upgrade(close));
    }

    /** Makes this many of four pods ready. */
    private static void reportReadyPods(int count) {
        Wait.until(() -> namespace.list("pods").size() == 4, () -> ": four pods");
        for (int ordinal = 0; ordinal < 4; ordinal++) {
            namespace.send(
                    "PATCH",
                    "pods/etcd-" + ordinal + "/status",
                    """
                    {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "%s"}]}}
                    """
                            .formatted(ordinal < count ? "True" : "False"));
        }
        Wait.until(
                () -> namespace.get("statefulsets/etcd").number("status.readyReplicas") == count,
                () -> ": " + count + " ready pods");
    }

    @Test
    void allFeaturesAreAcceptedUnderRestrictedProfile() throws IOException {
        Namespace full = controlPlane.createNamespace("full");
        assertFalse(succeeded(full.install(ALL_FEATURES)).contains("WARNING"));
        Json pod = awaitFirstPod(full);
        String unrestricted =
                """
                {"metadata": {"name": "a"}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
                """;
        assertTrue(
                full.trySend("POST", "pods", unrestricted).body().contains("violates PodSecurity"));

        assertFalse(pod.has("spec.securityContext.runAsUser"));
        assertEquals(Map.of("disk", "ssd"), pod.map("spec.nodeSelector"));
        List<String> args = pod.list("spec.containers").getFirst().texts("args");
        for (String flag :
                List.of(
                        "--plugins=ldap,s3",
                        "--backup-setting=s3.credentials-file=/etc/etcd/s3/credentials",
                        "--backup-setting=s3.region=eu-west-1",
                        "--storage-setting=xodus.state.cache-bytes=64MiB",
                        "--root-password-file=/etc/etcd/auth/etcd-root-password")) {
            assertTrue(args.contains(flag), flag + " is not in " + args);
        }
        assertEquals(
                "size=5\nreplicas=2\nrestore-history=5c1f0e9ab2d47a63\nrestore-id=2\nrestore-revision=12345678901\n",
                full.get("configmaps/etcd").map("data").get("membership.properties"));

        List<String> mounted =
                pod.list("spec.volumes").stream()
                        .map(volume -> volume.text("secret.secretName"))
                        .toList();
        for (String port : List.of("client", "peer")) {
            Json certificate = full.get("certificates/etcd-" + port).at("spec");
            assertTrue(mounted.contains(certificate.text("secretName")), port);
            assertTrue(
                    certificate
                            .texts("dnsNames")
                            .contains("*.etcd-headless.full.svc.cluster.local"));
        }
        var monitored = full.get("servicemonitors/etcd").map("spec.selector.matchLabels");
        var labels = full.get("services/etcd-headless").map("metadata.labels");
        assertTrue(labels.entrySet().containsAll(monitored.entrySet()), labels::toString);
        assertRulesAreValidAndSelectOnlyThisRelease(full.get("prometheusrules/etcd").at("spec"));
        assertReplicasShareOnlyTheHeadlessService(full, pod);
    }

    private static void assertReplicasShareOnlyTheHeadlessService(Namespace full, Json voter) {
        Wait.until(
                () -> full.find("pods/etcd-replica-1").isPresent(),
                () -> ": " + full.list("events"));
        Json replica = full.get("pods/etcd-replica-1");
        assertEquals(Map.of("zone", "remote"), replica.map("spec.nodeSelector"));
        List<String> args = replica.list("spec.containers").getFirst().texts("args");
        assertTrue(
                args.contains("--replica") && !args.toString().contains("--backup"),
                args::toString);
        Map.of(
                        "etcd",
                        List.of(voter),
                        "etcd-replica",
                        List.of(replica),
                        "etcd-headless",
                        List.of(voter, replica))
                .forEach((service, pods) -> {
                    var selector = full.get("services/" + service).map("spec.selector").entrySet();
                    assertEquals(
                            pods,
                            Stream.of(voter, replica)
                                    .filter(pod ->
                                            pod.map("metadata.labels")
                                                    .entrySet()
                                                    .containsAll(selector))
                                    .toList(),
                            service);
                });
    }

    private static void assertRulesAreValidAndSelectOnlyThisRelease(Json rules) throws IOException {
        for (Json group : rules.list("groups")) {
            for (Json rule : group.list("rules")) {
                String expression = rule.text("expr");
                assertTrue(
                        expression.contains("job=\"etcd-headless\", namespace=\"full\""),
                        expression);
            }
        }
        String yaml = new Dump(DumpSettings.builder().build()).dumpToString(rules.value());
        Path file = Files.writeString(MEMBERS.newDirectory("rules").resolve("rules.yml"), yaml);
        long count =
                Files.readAllLines(CHART.resolve("alerts.yml")).stream()
                        .filter(line -> line.contains("- alert: "))
                        .count();
        List<String> check =
                List.of(Binaries.promtool().toString(), "check", "rules", file.toString());
        assertTrue(succeeded(Exec.run(check, Map.of(), "")).contains(count + " rules found"));
    }

    /** The Pod Security profile is enforced only when the controller creates a pod. */
    private static Json awaitFirstPod(Namespace target) {
        Wait.until(
                () -> target.find("pods/etcd-0").isPresent(), () -> ": " + target.list("events"));
        return target.get("pods/etcd-0");
    }
}
