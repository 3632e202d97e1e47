package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Builds the examples that embed a member against a release, and runs them as clusters. */
@Tag("nightly")
@Timeout(900)
class ServerExamplesIT {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Pattern SETTING = Pattern.compile("\"settings/([^\"]+)\":\"([^\"]*)\"");
    private static final String JAVA =
            "exec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 -Xmx512m ";

    /** Turns a member's flags into properties, and gives its client port to the web server. */
    private static final String SPRING_ARGUMENTS =
            """
            while [ $# != 0 ]; do
              case $1 in *=*) flag=$1 ;; *) flag=$1=$2; shift ;; esac
              shift
              case $flag in
                --listen-client-urls=*) properties="$properties --server.address=127.0.0.1 --server.port=${flag##*:}" ;;
                --advertise-client-urls=*) ;;
                --quorate.*) properties="$properties $flag" ;;
                *) properties="$properties --quorate.member.${flag#--}" ;;
              esac
            done
            """;

    @RegisterExtension final Members members = Members.perTest();

    @AutoClose private final HttpClient http = HttpClient.newHttpClient();

    @Test
    void minimalServerOnEitherPathFormsClusterWithTarball() throws Exception {
        Path lib = build("minimal-server", "mvn -B -ntp package").resolve("target/lib");
        String main = "com.example.server.Main \"$@\"";
        Certificates ca = certificates();
        List<Member> cluster =
                cluster(
                        ca,
                        script(JAVA + "-p " + lib + " -m com.example.server/" + main),
                        script(JAVA + "-cp '" + lib + "/*' " + main),
                        Binaries.quorate());
        cluster.getLast().addFlags("--transport=http2");
        Path password = Files.writeString(lib.resolveSibling("password"), "secret");
        for (Member member : cluster) {
            member.addFlags(
                    "--cert-file=" + ca.certificate("member"),
                    "--key-file=" + ca.key("member"),
                    "--root-password-file=" + password);
        }
        Member.startAll(cluster);

        for (Member member : cluster) {
            assertTrue(etcdctl(ca, member, "get key").contains("user name is empty"));
            assertEquals(
                    "OK\n", etcdctl(ca, member, "--user=root:secret put key " + member.name()));
            member.stop();
            member.start();
            for (Member reader : cluster) {
                assertEquals(
                        "key\n" + member.name() + "\n",
                        etcdctl(ca, reader, "--user=root:secret get key"));
            }
        }
    }

    @Test
    void springBootServiceSurvivesKillOfEachInstance() throws Exception {
        List<Member> cluster = springBootCluster();
        Member.startAll(cluster);

        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        var progress = new Semaphore(0);
        try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Member instance : cluster) {
                writers.submit(() -> {
                    for (int i = 0; ; i++) {
                        String name = instance.name() + "-" + i;
                        if (put(instance, name, "value")) {
                            acknowledged.add(name);
                            progress.release();
                        } else {
                            Thread.sleep(POLL_INTERVAL);
                        }
                    }
                });
            }
            try {
                for (List<Member> remaining = new ArrayList<>(cluster); !remaining.isEmpty(); ) {
                    String runner =
                            await(cluster.getFirst(), all -> all.containsKey("job-runner"))
                                    .get("job-runner");
                    Member victim =
                            remaining.stream()
                                    .filter(member -> member.name().equals(runner))
                                    .findAny()
                                    .orElse(remaining.getFirst());
                    remaining.remove(victim);
                    victim.kill();
                    progress.drainPermits();
                    progress.acquire(100);
                    for (Member survivor : cluster) {
                        if (survivor == victim) continue;
                        await(
                                survivor,
                                all ->
                                        !all.getOrDefault("job-runner", victim.name())
                                                .equals(victim.name()));
                    }
                    victim.start();
                }
            } finally {
                writers.shutdownNow();
            }
        }

        for (Member instance : cluster) await(instance, all -> !all.isEmpty());
        assertFalse(put(cluster.getFirst(), "large", "x".repeat(1025)));
        cluster.getFirst().awaitLog("a setting is limited to 1 KiB");
        assertTrue(put(cluster.getFirst(), "last", "value"));
        System.out.println(acknowledged.size() + " writes were acknowledged");
        for (Member instance : cluster) {
            Set<String> names = await(instance, all -> all.containsKey("last")).keySet();
            assertEquals(
                    List.of(),
                    acknowledged.stream().filter(Predicate.not(names::contains)).toList());
        }
    }

    @Test
    void springBootServiceResignsAndNeverAnswersWithStaleSettings() throws Exception {
        List<Member> cluster = springBootCluster();
        String admin = "http://127.0.0.1:" + Member.freePort();
        // With this TTL, only a resignation moves the job.
        cluster.forEach(member ->
                member.addFlags("--quorate.session-ttl=1h", "--strict-reconfig-check=false"));
        cluster.getFirst()
                .addFlags(
                        "--quorate.member.listen-client-urls=" + admin,
                        "--quorate.member.advertise-client-urls=" + admin);
        Member.startAll(cluster);

        String runner =
                await(cluster.getFirst(), all -> all.containsKey("job-runner")).get("job-runner");
        Member stopped =
                cluster.stream()
                        .filter(member -> member.name().equals(runner))
                        .findAny()
                        .orElseThrow();
        stopped.stop();
        Member survivor = stopped == cluster.getFirst() ? cluster.getLast() : cluster.getFirst();
        await(survivor, all -> !all.get("job-runner").equals(runner));
        Wait.until(() -> put(survivor, "color", "blue"));
        stopped.start();
        assertEquals("blue", await(stopped, all -> true).get("color"));

        Member removed = cluster.getLast();
        for (int i = 0; i < 20; i++) {
            String value = "value" + i;
            Wait.until(() -> put(cluster.getFirst(), "color", value));
            assertEquals(value, await(removed, all -> true).get("color"));
        }
        assertEquals(200, status(removed, "/actuator/health/readiness"));
        try (Client client = Client.connect(ClientConfig.of(admin))) {
            for (var listed : client.cluster().list(true).getMembersList()) {
                if (listed.getName().equals(removed.name())) {
                    client.cluster().remove(listed.getID());
                }
            }
        }
        Wait.until(() -> status(removed, "/actuator/health/liveness") == 503);
        assertEquals(503, status(removed, "/actuator/health/readiness"));
        assertEquals(500, status(removed, "/settings"));
    }

    private List<Member> springBootCluster() throws Exception {
        Path project =
                build(
                        "spring-boot-service",
                        Binaries.nightlyTool("gradle-9.3.1") + "/bin/gradle --no-daemon bootJar");
        Path service =
                script(
                        SPRING_ARGUMENTS
                                + JAVA
                                + "-jar "
                                + project
                                + "/build/libs/service.jar $properties");
        return cluster(certificates(), service, service, service);
    }

    private Path build(String example, String command) throws Exception {
        Release release = Release.stagedOrStandIn(members.newDirectory("release"));
        Path directory = members.newDirectory("examples");
        VendorGuideIT.runScript(
                "tar -xzf '%s' --strip-components=1 && cd %s && %s"
                        .formatted(
                                release.file("quorate-VERSION-examples.tar.gz"), example, command),
                directory,
                release.environment(directory));
        return directory.resolve(example);
    }

    private Path script(String commands) throws IOException {
        Path file = Files.createTempFile(members.newDirectory("scripts"), "start", "");
        Files.writeString(file, "#!/bin/sh\n" + commands + "\n");
        assertTrue(file.toFile().setExecutable(true));
        return file;
    }

    private Certificates certificates() throws Exception {
        var ca = new Certificates(members.newDirectory("certificates"));
        ca.issue("member");
        return ca;
    }

    private List<Member> cluster(Certificates ca, Path... programs) {
        List<Member> cluster = new ArrayList<>();
        for (Path program : programs) {
            cluster.add(
                    members.create("m" + cluster.size(), program)
                            .asClusterMember()
                            .withTls()
                            .withStartTimeout(Duration.ofMinutes(3)));
        }
        String peers =
                cluster.stream()
                        .map(member -> member.name() + "=" + member.peerUrl())
                        .collect(Collectors.joining(","));
        for (Member member : cluster) {
            member.addFlags(
                    "--name=" + member.name(),
                    "--initial-cluster=" + peers,
                    "--peer-cert-file=" + ca.certificate("member"),
                    "--peer-key-file=" + ca.key("member"),
                    "--peer-trusted-ca-file=" + ca.ca(),
                    "--peer-client-cert-auth=true");
        }
        return cluster;
    }

    private static String etcdctl(Certificates ca, Member member, String arguments) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Binaries.etcdctl37().toString(),
                                "--cacert=" + ca.ca(),
                                "--endpoints=https://127.0.0.1:" + member.clientPort()));
        command.addAll(List.of(arguments.split(" ")));
        Exec.Result result = Exec.runEtcdctl(command, Map.of(), "");
        return result.exitCode() == 0 ? result.stdout() : result.stderr();
    }

    private static HttpRequest.Builder request(Member instance, String path) {
        return HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + instance.clientPort() + path));
    }

    private int status(Member instance, String path) throws IOException, InterruptedException {
        return http.send(request(instance, path).build(), BodyHandlers.discarding()).statusCode();
    }

    /** Returns whether the write was acknowledged. */
    private boolean put(Member instance, String name, String value) throws InterruptedException {
        var request = request(instance, "/settings/" + name).PUT(BodyPublishers.ofString(value));
        try {
            return http.send(request.build(), BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException down) {
            return false;
        }
    }

    /** Polls an instance's copy of the settings until it meets a condition. */
    private Map<String, String> await(Member instance, Predicate<Map<String, String>> condition)
            throws InterruptedException {
        for (; ; Thread.sleep(POLL_INTERVAL)) {
            try {
                var response =
                        http.send(request(instance, "/settings").build(), BodyHandlers.ofString());
                if (response.statusCode() != 200) continue;
                Map<String, String> settings =
                        SETTING.matcher(response.body())
                                .results()
                                .collect(
                                        Collectors.toMap(
                                                field -> field.group(1), field -> field.group(2)));
                if (condition.test(settings)) return settings;
            } catch (IOException starting) {
                assertTrue(instance.isAlive(), instance::diagnostics);
            }
        }
    }
}
