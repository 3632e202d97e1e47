package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Builds the release's Dockerfile with buildah, on a Debian root that {@code .ci/install-tools} has
 * made, and runs the image with {@link Containers}.
 */
@Tag("nightly")
class ImageIT {
    @RegisterExtension static final Members DIRECTORIES = Members.perClass();

    /** Makes the JVM exit if its AOT cache cannot be used. */
    private static final String REQUIRE_AOT_CACHE = "QUORATE_JAVA_OPTS=-XX:AOTMode=on";

    /** Prevents leader changes on a busy machine. */
    private static final String LONG_ELECTION_TIMEOUT = "ETCD_ELECTION_TIMEOUT=5000";

    private static final String ROOT = "0:0";
    private static final String NON_ROOT = "65532:65532";

    private static final String BUILD_SCRIPT =
            """
            work=$PWD
            tar -xzf "$TARBALL"
            cd quorate-*/
            mkdir default.etcd
            buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }
            buildah from --name base scratch
            buildah add --quiet base "$BASE" /
            buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin base
            buildah commit --quiet --rm base base
            image=$(sed -n 's/^#   docker build -t \\(.*\\) \\.$/\\1/p' Dockerfile)
            buildah build --isolation chroot --pull-never --build-arg BASE=localhost/base -t "$image" .
            ln -s "$(buildah mount "$(buildah from --pull-never "$image")")" ../root
            buildah inspect --type image "$image" >../image.json
            cp conf/compose.yml ..
            """;

    private static Path directory;
    private static Path root;
    private static String imageName;
    private static Object config;

    @BeforeAll
    static void build() throws Exception {
        directory = DIRECTORIES.newDirectory("image");
        Assumptions.assumeTrue(
                ReleaseArtifacts.trySh(directory, "unshare --mount --net true; unshare -r true")
                                .exitCode()
                        == 0,
                "namespaces are not allowed");
        Path tarball = Release.staged().file("quorate-VERSION-linux-amd64-with-runtime.tar.gz");
        VendorGuideIT.runScript(
                "set -eu\n" + BUILD_SCRIPT,
                directory,
                Map.of("TARBALL", tarball.toString(), "BASE", Binaries.debianRoot().toString()));
        Object image = JsonReader.parse(Files.readString(directory.resolve("image.json")));
        config = ReleaseArtifacts.valueAt(image, "OCIv1", "config");
        imageName = (String) ReleaseArtifacts.valueAt(image, "FromImage");
        root = directory.resolve("root").toRealPath();
    }

    @Test
    void imageHasEtcdsDefaultsAndOnlyTheInstallation() {
        assertEquals(
                "localhost/quorate:" + ReleaseArtifacts.imageTag(Release.staged().version()),
                imageName);
        assertNull(ReleaseArtifacts.valueAt(config, "User"));
        assertNull(ReleaseArtifacts.valueAt(config, "Entrypoint"));
        assertEquals(
                "LICENSE\nbin\nconf\nlib\nlicenses\nmaven\nplugins\nruntime\nsbom.cdx.json\n",
                ReleaseArtifacts.sh(root, "LC_ALL=C ls -A opt/quorate"));
        assertEquals(
                "jvm-gateway.options\njvm.options\n",
                ReleaseArtifacts.sh(root, "LC_ALL=C ls -A opt/quorate/conf"));
    }

    /** kubeadm sets no user, and its data directory and keys are accessible only to root. */
    @Test
    void staticPodOfKubeadmServesClients() throws Exception {
        String script =
                """
                mkdir host
                cat >host/kubeadm.yaml <<END
                apiVersion: kubeadm.k8s.io/v1beta4
                kind: InitConfiguration
                localAPIEndpoint: {advertiseAddress: 10.0.0.1}
                nodeRegistration: {name: etcd, criSocket: "unix:///none"}
                ---
                apiVersion: kubeadm.k8s.io/v1beta4
                kind: ClusterConfiguration
                kubernetesVersion: $("$1" version -o short)
                certificatesDir: /run/secrets
                etcd: {local: {imageRepository: localhost, imageTag: "$2"}}
                END
                for phase in 'certs etcd-ca' 'certs etcd-server' 'certs etcd-peer' 'etcd local'; do
                  "$1" init phase $phase --rootfs "$PWD/host" --config /kubeadm.yaml >&2
                done
                mv host/run/secrets/etcd secrets
                mv host/var/lib/etcd .
                sed -n '/- command:/,/image:/s/^    - //p' host/etc/kubernetes/manifests/etcd.yaml
                """;
        Path volumes = DIRECTORIES.newDirectory("kubeadm");
        try (Containers containers = new Containers(root, config, ROOT, volumes, "etcd")) {
            List<String> command =
                    Containers.splitOnWhitespace(
                            ReleaseArtifacts.sh(
                                    volumes, script, Binaries.kubeadm(), imageName.split(":")[1]));
            // kubeadm passes this flag only to etcd 3.6 and later.
            assertTrue(command.contains("--watch-progress-notify-interval=5s"), command::toString);
            var etcd = containers.run("etcd", "/var/lib/etcd", List.of(), command).awaitReady();
            assertEquals(
                    "OK\n",
                    etcd.exec(
                            "etcdctl",
                            "--endpoints=https://10.0.0.1:2379",
                            "--cacert=/run/secrets/etcd/ca.crt",
                            "--cert=/run/secrets/etcd/peer.crt",
                            "--key=/run/secrets/etcd/peer.key",
                            "put",
                            "foo",
                            "bar"));
        }
    }

    @Test
    @Tag("PK-05")
    @Tag("PK-06")
    @Tag("PK-07")
    @Tag("SD-37")
    @Tag("SD-68")
    void defaultCommandRunsAsNonRootWithAotCache() throws Exception {
        assertEquals("/var/lib/etcd", ReleaseArtifacts.valueAt(config, "WorkingDir"));
        assertEquals(
                Map.of("2379/tcp", Map.of(), "2380/tcp", Map.of()),
                ReleaseArtifacts.valueAt(config, "ExposedPorts"));
        try (Containers containers = createContainers("etcd")) {
            var etcd =
                    containers
                            .run(
                                    "etcd",
                                    "/var/lib/etcd",
                                    List.of(REQUIRE_AOT_CACHE),
                                    ReleaseArtifacts.stringsAt(config, "Cmd"))
                            .awaitReady();
            assertEquals("etcd\n", etcd.exec("id", "-un"));
            assertTrue(
                    etcd.exec("cat", "/proc/1/cmdline")
                            .contains("-XX:AOTCache=/opt/quorate/lib/etcd.aot"));
            assertTrue(Files.exists(root.resolve("opt/quorate/lib/etcdctl.aot")));
            assertEquals(
                    "OK\n",
                    etcd.exec(
                            "/bin/sh",
                            "-c",
                            "export ETCDCTL_API=3 && /usr/local/bin/etcdctl put foo bar"));
            assertTrue(
                    etcd.exec(
                                    "bin/sh",
                                    "-c",
                                    "ETCDCTL_API=2 etcdctl --timeout 60s --total-timeout 60s member"
                                            + " list")
                            .contains("isLeader=true"));
            etcd.exec("env", REQUIRE_AOT_CACHE, "etcdctl", "snapshot", "save", "my.db");
            assertTrue(
                    etcd.exec("/usr/local/bin/etcdutl", "snapshot", "status", "my.db", "-w", "json")
                            .contains("\"revision\":2,"));
            assertEquals(0, etcd.stop());
        }
    }

    @Test
    @Tag("PK-08")
    @Tag("SD-35")
    @Tag("SD-58")
    void dataInVolumeSurvivesContainerRestart() throws Exception {
        List<String> command =
                Containers.splitOnWhitespace(
                        """
                        /usr/local/bin/etcd --data-dir=/etcd-data -name node1
                        --initial-advertise-peer-urls http://10.0.0.1:2380 --listen-peer-urls http://0.0.0.0:2380
                        -advertise-client-urls http://10.0.0.1:2379 -listen-client-urls http://0.0.0.0:2379
                        --initial-cluster node1=http://10.0.0.1:2380
                        """);
        try (Containers containers = createContainers("node1")) {
            var firstContainer =
                    containers.run("node1", "/etcd-data", List.of(), command).awaitReady();
            firstContainer.exec("etcdctl", "put", "foo", "bar");
            assertEquals(0, firstContainer.stop());
            var restartedContainer =
                    containers.run("node1", "/etcd-data", List.of(), command).awaitReady();
            assertEquals(
                    "foo\nbar\n",
                    restartedContainer.exec("etcdctl", "--endpoints=10.0.0.1:2379", "get", "foo"));
        }
    }

    @Test
    @Tag("PK-09")
    @Tag("SD-36")
    @Tag("SD-69")
    void composeFileFormsClusterAndReplacesMemberThatLostItsVolume() throws Exception {
        Object composeFile =
                new Load(LoadSettings.builder().build())
                        .loadFromString(Files.readString(directory.resolve("compose.yml")));
        assertEquals(
                imageName,
                "localhost/" + ReleaseArtifacts.valueAt(composeFile, "x-member", "image"));
        assertEquals(NON_ROOT, ReleaseArtifacts.valueAt(composeFile, "x-member", "user"));
        assertTrue(
                ReleaseArtifacts.stringsAt(composeFile, "x-member", "command")
                        .contains("--auto-compaction-mode=bounded"));
        String[] names = {"etcd-0", "etcd-1", "etcd-2"};
        try (Containers containers = createContainers(names)) {
            containers.addSecret(
                    ReleaseArtifacts.stringsAt(composeFile, "x-member", "secrets").getFirst(),
                    "0123456789abcdef".repeat(4) + "\n");
            List<Containers.Container> running = new ArrayList<>();
            for (String name : names) running.add(runService(containers, composeFile, name));
            running.forEach(Containers.Container::awaitReady);
            assertEquals("OK\n", running.getFirst().exec("etcdctl", "put", "foo", "bar"));
            assertEquals(
                    "foo\nbar\n",
                    running.getLast().exec("etcdctl", "--endpoints=etcd-1:2379", "get", "foo"));

            assertEquals(0, running.getLast().stop());
            containers.removeVolume("etcd-2");
            var replacement = runService(containers, composeFile, "etcd-2").awaitReady();
            Wait.until(() -> countVoters(running.getFirst()) == 3, () -> ": three voters");
            assertEquals(
                    "foo\nbar\n", replacement.exec("etcdctl", "get", "--consistency=s", "foo"));
        }
    }

    private static Containers.Container runService(
            Containers containers, Object composeFile, String name) throws IOException {
        Object service = ReleaseArtifacts.valueAt(composeFile, "services", name);
        return containers.run(
                (String) ReleaseArtifacts.valueAt(service, "hostname"),
                ReleaseArtifacts.stringsAt(service, "volumes").getFirst().split(":")[1],
                List.of(LONG_ELECTION_TIMEOUT),
                ReleaseArtifacts.stringsAt(composeFile, "x-member", "command"));
    }

    private static long countVoters(Containers.Container member) {
        return member.exec("etcdctl", "member", "list")
                .lines()
                .filter(line -> line.contains(", started, ") && line.endsWith(", false"))
                .count();
    }

    @Test
    @Tag("SD-70")
    @Tag("SD-71")
    @Tag("SD-73")
    void memberOfStaticClusterIsReplacedWithEtcdctl() throws Exception {
        List<String> environment =
                Containers.splitOnWhitespace(
                        """
                        ETCD_DATA_DIR=/etcd-data ETCD_INITIAL_CLUSTER=a=http://a:2380,b=http://b:2380,c=http://c:2380
                        ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
                        """);
        environment.add(LONG_ELECTION_TIMEOUT);
        // Otherwise each membership change must wait until all members have been connected for 5 s.
        environment.add("ETCD_STRICT_RECONFIG_CHECK=false");
        try (Containers containers = createContainers("a", "b", "c")) {
            List<Containers.Container> running = new ArrayList<>();
            for (String name : List.of("a", "b", "c")) {
                running.add(containers.run(name, "/etcd-data", environment, staticCommand(name)));
            }
            running.forEach(Containers.Container::awaitReady);
            assertEquals("OK\n", running.getFirst().exec("etcdctl", "put", "foo", "bar"));
            assertEquals(3, countVoters(running.getLast()));

            replaceMember(running.getFirst(), running.getLast(), "c");
            containers.removeVolume("c");
            environment.add("ETCD_INITIAL_CLUSTER_STATE=existing");
            var replacement = containers.run("c", "/etcd-data", environment, staticCommand("c"));
            assertEquals("foo\nbar\n", replacement.awaitReady().exec("etcdctl", "get", "foo"));
        }
    }

    private static List<String> staticCommand(String name) {
        return Containers.splitOnWhitespace(
                "etcd --name %s --advertise-client-urls http://%<s:2379 --initial-advertise-peer-urls http://%<s:2380"
                        .formatted(name));
    }

    private static void replaceMember(
            Containers.Container survivor, Containers.Container oldContainer, String name)
            throws InterruptedException {
        String id =
                survivor.exec("etcdctl", "member", "list")
                        .lines()
                        .filter(line -> line.contains(", " + name + ", "))
                        .findFirst()
                        .orElseThrow()
                        .split(",")[0];
        // A graceful stop transfers leadership if necessary.
        assertEquals(0, oldContainer.stop());
        assertTrue(
                survivor.exec("etcdctl", "member", "remove", id)
                        .contains(" removed from cluster "));
        String addOutput =
                survivor.exec(
                        "etcdctl", "member", "add", name, "--peer-urls=http://" + name + ":2380");
        assertTrue(addOutput.contains("ETCD_INITIAL_CLUSTER_STATE=\"existing\""), addOutput);
        assertTrue(survivor.exec("etcdctl", "member", "list").contains(", unstarted, "));
    }

    @Test
    void sbomListsRuntimeAndShadedLibraries() throws IOException {
        String sbom = Files.readString(root.resolve("opt/quorate/sbom.cdx.json"));
        for (String part :
                List.of(
                        "platform:openjdk@",
                        "pkg:maven/org.webjars.npm/uplot@",
                        "pkg:maven/org.jetbrains.xodus/xodus-environment@")) {
            assertTrue(sbom.contains(part), part);
        }
    }

    private static Containers createContainers(String... names) throws IOException {
        return new Containers(
                root, config, NON_ROOT, DIRECTORIES.newDirectory("containers"), names);
    }
}
