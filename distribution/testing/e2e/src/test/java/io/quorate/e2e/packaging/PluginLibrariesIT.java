package io.quorate.e2e.packaging;

import static io.quorate.e2e.framework.ReleaseArtifacts.sh;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs plugins that use libraries, JDK modules, logging and metrics in the shipped programs. */
@Tag("nightly")
class PluginLibrariesIT {
    private static final String JDK = System.getProperty("java.home");
    private static final String USE_JDK =
            """
            javax.sql.rowset.RowSetProvider.newFactory().createCachedRowSet();
            new com.sun.security.auth.module.Krb5LoginModule();
            Objects.requireNonNull(java.security.Security.getProviders("SaslClientFactory.GSSAPI"));
            java.lang.foreign.MemorySegment.NULL.reinterpret(0);
            """;
    private static final String CALL_GRPC =
            """
            var server = io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder.forAddress(new java.net.InetSocketAddress("127.0.0.1", 0)).build().start();
            var channel = io.grpc.ManagedChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
            for (var state = channel.getState(true); state != io.grpc.ConnectivityState.READY; state = channel.getState(true)) {
                var changed = new java.util.concurrent.CountDownLatch(1);
                channel.notifyWhenStateChanged(state, changed::countDown);
                changed.await();
            }
            channel.shutdownNow();
            server.shutdownNow();
            """;

    /** Statements that use the space-separated Maven artifacts. */
    private record Library(String name, String artifacts, String statements) {}

    private static final List<Library> LIBRARIES =
            List.of(
                    new Library(
                            "kafka",
                            "org.apache.kafka:kafka-clients:4.4.0",
                            """
                            var text = "org.apache.kafka.common.serialization.StringSerializer";
                            var config = Map.<String, Object>of("bootstrap.servers", "127.0.0.1:9", "key.serializer", text, "value.serializer", text);
                            new org.apache.kafka.clients.producer.KafkaProducer<String, String>(config).close(java.time.Duration.ZERO);
                            """),
                    new Library(
                            "postgres",
                            "org.postgresql:postgresql:42.7.15",
                            "java.sql.DriverManager.getDriver(\"jdbc:postgresql://127.0.0.1/db\");"),
                    new Library(
                            "hikari",
                            "com.zaxxer:HikariCP:7.1.0 com.h2database:h2:2.5.252",
                            """
                            try (var pool = new com.zaxxer.hikari.HikariDataSource()) {
                                pool.setJdbcUrl("jdbc:h2:mem:db");
                                pool.getConnection().createStatement().execute("select 1");
                            }
                            """),
                    new Library(
                            "sqlite",
                            "org.xerial:sqlite-jdbc:3.54.1.0",
                            "java.sql.DriverManager.getConnection(\"jdbc:sqlite::memory:\").close();"),
                    new Library(
                            "kubernetes",
                            "io.fabric8:kubernetes-client:8.0.0",
                            """
                            var config = io.fabric8.kubernetes.client.Config.empty();
                            try (var client = new io.fabric8.kubernetes.client.KubernetesClientBuilder().withConfig(config).build()) {
                                client.apps().statefulSets();
                            }
                            """),
                    new Library(
                            "azure",
                            "com.azure:azure-storage-blob:12.35.0",
                            """
                            new com.azure.storage.blob.BlobServiceClientBuilder().endpoint("http://127.0.0.1:9/account").buildClient();
                            """),
                    new Library("grpc", "io.grpc:grpc-netty-shaded:1.79.0", CALL_GRPC),
                    new Library(
                            "okhttp",
                            "com.squareup.okhttp3:okhttp-jvm:5.5.1",
                            """
                            new okhttp3.OkHttpClient();
                            okhttp3.HttpUrl.get("http://a.example.com").topPrivateDomain();
                            """),
                    new Library(
                            "mongodb",
                            "org.mongodb:mongodb-driver-sync:5.15.0",
                            "com.mongodb.client.MongoClients.create(\"mongodb://127.0.0.1:9\").close();"),
                    // It brings Logback.
                    new Library(
                            "zookeeper",
                            "org.apache.zookeeper:zookeeper:3.9.6",
                            "new org.apache.zookeeper.ZooKeeper(\"127.0.0.1:9\", 1000, event -> {}).close();"));

    /** Clients of the APIs that a service plugin shares with the server. */
    private static final Library SERVICE =
            new Library(
                    "service",
                    "io.grpc:grpc-netty-shaded:1.85.1 org.glassfish.jersey.core:jersey-client:4.0.2 org.glassfish.jersey.inject:jersey-hk2:4.0.2",
                    CALL_GRPC
                            + """
                            var web = com.sun.net.httpserver.HttpServer.create(new java.net.InetSocketAddress("127.0.0.1", 0), 0, "/",
                                    com.sun.net.httpserver.HttpHandlers.of(200, new com.sun.net.httpserver.Headers(), "text"));
                            web.start();
                            try (var client = jakarta.ws.rs.client.ClientBuilder.newClient()) {
                                client.target("http://127.0.0.1:" + web.getAddress().getPort()).path("a").request("text/plain").get(String.class);
                            }
                            web.stop(0);
                            """);

    @RegisterExtension final Members members = Members.perTest();

    private final int servicePort = Member.freePort();

    @Test
    void pluginsHaveJdkModulesLoggingAndMetrics() throws IOException {
        Path plugins = members.newDirectory("plugins");
        ProbePlugin.ADMISSION.build(
                plugins.resolve("probe"),
                "probe",
                USE_JDK
                        + """
                        org.slf4j.LoggerFactory.getLogger("lib.slf4j").info("via {}", "slf4j");
                        System.getLogger("lib.system").log(System.Logger.Level.INFO, "via {0}", "system");
                        java.util.logging.Logger.getLogger("lib.jul").log(java.util.logging.Level.INFO, "via {0}", "jul");
                        """);
        ProbePlugin.SERVICE.build(plugins.resolve("service"), "service", "");

        String log = runProbes(members.create("m", Binaries.quorate()), plugins, List.of("probe"));

        for (String api : List.of("slf4j", "system", "jul")) {
            String expected =
                    ".\"level\":\"info\".*\"logger\":\"lib.%s\",\"caller\":\"probe/Probe.java:.*\"msg\":\"via %<s\"."
                            .formatted(api);
            assertEquals(2, log.lines().filter(line -> line.matches(expected)).count(), log);
        }
    }

    @Test
    void cleanStopLetsLibrariesDeleteTheirTemporaryFiles() throws IOException {
        Path plugins = members.newDirectory("plugins");
        Path temporary = members.newDirectory("tmp");
        ProbePlugin.ADMISSION.build(
                plugins.resolve("probe"),
                "probe",
                """
                var directory = new java.io.File("%s");
                java.io.File.createTempFile("registered", ".so", directory).deleteOnExit();
                var hooked = java.io.File.createTempFile("hooked", ".so", directory);
                Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                    // Outlasts the member's own hook.
                    for (Thread thread : Thread.getAllStackTraces().keySet()) {
                        while (thread.getName().equals("shutdown") && thread.isAlive()) Thread.yield();
                    }
                    hooked.delete();
                }));
                """
                        .formatted(temporary));
        Member member =
                members.start(
                        "m",
                        Binaries.quorate(),
                        "--plugins-dir=" + plugins,
                        "--admission-plugin=probe");
        assertEquals(2, temporary.toFile().list().length);

        assertEquals(143, member.stop());

        assertEquals(List.of(), List.of(temporary.toFile().list()));
    }

    @Test
    void shutdownHookThatHangsDoesNotKeepTheProcess() throws IOException {
        Path plugins = members.newDirectory("plugins");
        ProbePlugin.ADMISSION.build(
                plugins.resolve("probe"),
                "probe",
                "Runtime.getRuntime().addShutdownHook(new Thread(new java.util.concurrent.CompletableFuture<>()::join));");
        Member member =
                members.start(
                        "m",
                        Binaries.quorate(),
                        "--plugins-dir=" + plugins,
                        "--admission-plugin=probe");

        assertEquals(143, member.stop());
    }

    @Test
    void etcdutlLoadsPluginsAsServerDoes() throws IOException {
        assertEquals("Error: the probe has run\n", runInEtcdutl(Binaries.home(), JDK, USE_JDK));
    }

    /** No JVM enables an incubator module by default, so this needs no bundled runtime. */
    @Test
    void missingJdkModuleIsLoggedEvenIfPluginDiscardsException() throws IOException {
        String output =
                runInEtcdutl(
                        Binaries.home(),
                        JDK,
                        "try { Class.forName(\"jdk.incubator.vector.IntVector\"); } catch (ClassNotFoundException e) {}");
        assertTrue(output.contains("--add-modules=jdk.incubator.vector"), output);
    }

    @Test
    @Timeout(1800)
    void realLibrariesRunOnEachRuntimeWithAndWithoutAotCache() throws Exception {
        Path plugins = members.newDirectory("plugins");
        for (Library library : LIBRARIES) install(ProbePlugin.ADMISSION, library, plugins);
        install(ProbePlugin.SERVICE, SERVICE, plugins);
        Path etcd = packWithRuntime("").resolve("bin/etcd");

        for (String javaHome : List.of(JDK, "")) {
            Exec.Result recording =
                    Exec.run(
                            List.of(etcd.toString()),
                            Map.of("JAVA_HOME", javaHome, "QUORATE_AOT", "record"),
                            "");
            assertEquals(0, recording.exitCode(), recording::toString);
            for (boolean cached : List.of(false, true)) {
                Member member =
                        members.create("m", etcd)
                                .withProductionJit()
                                .withEnv("JAVA_HOME", javaHome);
                // In this mode, the JVM fails unless it can use the cache.
                if (cached) member.withEnv("QUORATE_JAVA_OPTS", "-XX:AOTMode=on");
                else member.withEnv("QUORATE_AOT", "off");
                String log =
                        runProbes(member, plugins, LIBRARIES.stream().map(Library::name).toList());
                assertTrue(log.contains("\"logger\":\"org.apache.zookeeper."), log);
            }
            // Without JAVA_HOME, the script would select the JDK of this cache.
            Files.delete(etcd.resolveSibling("../lib/etcd.aot"));
        }
    }

    @Test
    void missingJdkModuleIsNamedWithRemediesThatWork() throws IOException {
        String statements = USE_JDK + "new jdk.dynalink.DynamicLinkerFactory();";
        String remedy = "jdk-modules: [jdk.dynalink]";
        Path standard = packWithRuntime("");
        String error = runInEtcdutl(standard, "", statements);
        assertTrue(error.contains("probe-1.jar") && error.contains(remedy), error);
        assertEquals("Error: the probe has run\n", runInEtcdutl(standard, JDK, statements));
        assertEquals(
                "Error: the probe has run\n",
                runInEtcdutl(packWithRuntime(remedy), "", statements));
    }

    /** Opens and calls admission probes and the probe {@code service}, and returns the log. */
    private String runProbes(Member member, Path plugins, List<String> names) throws IOException {
        String url = "http://127.0.0.1:" + servicePort;
        member.addFlags(
                        Member.LONG_TIMEOUT_FLAG,
                        "--plugins-dir=" + plugins,
                        "--admission-plugin=" + String.join(",", names),
                        "--admission-timeout=60s",
                        "--service-plugin=service",
                        "--service-timeout=60s",
                        "--listen-extension-urls=" + url)
                .start();
        try (var client = new EtcdClient(member);
                InputStream response = URI.create(url + "/service/run").toURL().openStream()) {
            client.kvBlocking.put(
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build());
            assertEquals("done", new String(response.readAllBytes(), StandardCharsets.UTF_8));
        }
        for (String name : Stream.concat(names.stream(), Stream.of("service")).toList()) {
            assertEquals(2, member.metric("quorate_plugin_" + name + "_runs_total"), name);
        }
        member.stop();
        assertEquals(
                List.of(), member.log().lines().filter(line -> !line.startsWith("{")).toList());
        return member.log();
    }

    private String runInEtcdutl(Path home, String javaHome, String statements) throws IOException {
        Path plugins = members.newDirectory("plugins");
        ProbePlugin.BACKUP.build(plugins.resolve("probe"), "probe", statements);
        return Exec.run(
                        List.of(
                                home.resolve("bin/etcdutl").toString(),
                                "backups",
                                "list",
                                "probe://store",
                                "--plugins-dir=" + plugins),
                        Map.of("JAVA_HOME", javaHome),
                        "")
                .stderr();
    }

    private Path packWithRuntime(String recipeLine) throws IOException {
        Path directory = members.newDirectory("packed");
        Files.writeString(directory.resolve("acme.yml"), "name: acme\nversion: 1\n" + recipeLine);
        sh(
                directory,
                "\"$1\"/bin/quorate-pack acme.yml --formats with-runtime; tar -xzf dist/*.tar.gz",
                Binaries.home());
        return directory.resolve("acme-1");
    }

    /** Installs a plugin by its coordinates, which must yield the jars that Maven collects. */
    private void install(ProbePlugin kind, Library library, Path plugins) throws Exception {
        Path directory = members.newDirectory(library.name());
        String dependencies =
                Stream.of(library.artifacts().split(" "))
                        .map(artifact ->
                                "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
                                        .formatted((Object[]) artifact.split(":")))
                        .collect(Collectors.joining());
        Files.writeString(
                directory.resolve("pom.xml"),
                """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>probe</groupId><artifactId>%s</artifactId><version>1</version>
                  <dependencies>%s</dependencies>
                </project>
                """
                        .formatted(library.name(), dependencies));
        Map<String, String> environment = new Release(directory, "1").environment(directory);
        environment.putAll(
                Map.of(
                        "ETCD",
                        Binaries.quorate().toString(),
                        "NAME",
                        library.name(),
                        "PLUGINS",
                        plugins.toString()));
        VendorGuideIT.runScript(
                "mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DincludeScope=runtime -DoutputDirectory=jars",
                directory,
                environment);
        kind.build(directory.resolve("jars"), library.name(), library.statements());
        VendorGuideIT.runScript(
                """
                set -eu
                install -D pom.xml repository/probe/$NAME/1/$NAME-1.pom
                cp jars/$NAME-1.jar repository/probe/$NAME/1
                QUORATE_JAVA_OPTS=$MAVEN_OPTS "$ETCD" plugins install --plugins-dir "$PLUGINS" probe:$NAME:1
                "$ETCD" plugins install --plugins-dir copied jars
                diff copied/$NAME/SHA256SUMS "$PLUGINS/$NAME/SHA256SUMS"
                """,
                directory,
                environment);
    }
}
