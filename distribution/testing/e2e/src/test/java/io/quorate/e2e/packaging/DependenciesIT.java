package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Builds servers from the Maven artifacts of a release, with various versions of their libraries.
 */
@Tag("nightly")
class DependenciesIT {
    private static final String MINIMAL = "server backends-file transports-tcp discovery";
    private static final String FULL =
            MINIMAL
                    + " backends-xodus transports-http2 transports-rafthttp engine-auto-tls engine-jwt engine-pkcs11 engine-compression engine-v2 engine-console engine-service-host example-service-registry";
    private static final String OTHERS =
            " engine-tracing backends-memory backends-encryption backends-backup-s3 transports-hazelcast plugins-oidc distribution-plugin-schema";
    private static final String CLASS_PATH = "-cp \"$0.d/app-1.jar:$0.d/dependency/*\" app.Main";
    private static final String MODULE_PATH =
            "-p \"$0.d/app-1.jar:$0.d/dependency\" -m app/app.Main";
    private static final String POM =
            """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId><artifactId>app</artifactId><version>1</version>
              <properties><maven.compiler.release>25</maven.compiler.release></properties>
              <repositories><repository><id>quorate</id><url>file://${env.QUORATE_RELEASE}/maven</url></repository></repositories>
              <dependencyManagement><dependencies>%s</dependencies></dependencyManagement>
              <dependencies>%s</dependencies>
              <build><directory>server.d</directory><plugins>
                <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
                <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
                <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
                <plugin>
                  <artifactId>maven-shade-plugin</artifactId><version>3.6.2</version>
                  <configuration>
                    <outputFile>server.d/shaded.jar</outputFile>
                    <filters><filter><artifact>*:*</artifact><excludes><exclude>META-INF/*.SF</exclude></excludes></filter></filters>
                    <transformers><transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/></transformers>
                  </configuration>
                </plugin>
                <plugin>
                  <groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId><version>4.2.1</version>
                  <configuration><classifier>boot</classifier></configuration>
                </plugin>
              </plugins></build>
            </project>
            """;
    private static final String MAIN =
            """
            package app;
            public class Main {
                public static void main(String[] flags) {
                    io.quorate.server.QuorateServer.builder().flags(flags).start().terminated().join();
                }
            }
            """;

    /** The arguments are etcdctl, the two members' endpoints, and the URL of the service host. */
    private static final String WORKLOAD =
            """
            exec 2>&1; set -x
            etcdctl=$1 endpoint=$2
            ctl() { "$etcdctl" --dial-timeout=60s --command-timeout=60s --endpoints=$endpoint "$@"; }
            ctl put key value
            ctl lock mutex true
            curl -fsS $2/v3/kv/range -d '{"key":"a2V5"}' | grep dmFsdWU=
            curl -fsS $3/v3/kv/range -d '{"key":"a2V5"}' | grep dmFsdWU=
            curl -fsS -X PUT $2/v2/keys/a -d value=b
            curl -fsS $2/console/ | grep -i '<html'
            curl -fsS -X PUT -d address=a:80 -d ttl=600 $4/registry/v1/services/web/a
            "$5" -plaintext -d '{"service":"web"}' ${4#*//} quorate.registry.v1.Registry/Resolve | grep a:80
            curl -fsS $2/v3/auth/user/add -d '{"name":"root","password":"secret"}'
            ctl auth enable
            ctl --user=root:secret get key | grep value
            """;

    @RegisterExtension final Members members = Members.perTest();
    private final Release release = Release.staged();
    private Path project;

    @Test
    void minimalServerIsSmallAndNamesMissingArtifacts() throws Exception {
        build(MINIMAL, "", "");
        long bytes = Long.parseLong(sh("cat server.d/dependency/* | wc -c").strip());
        System.out.println("bytes of the minimal server: " + bytes);
        // The guide to custom distributions states 16 MB.
        assertTrue(bytes < 16_500_000, bytes + " bytes");
        sh(
                "unzip -q \"$1\" 'registry/*' -d plugins",
                release.file("quorate-plugin-registry-VERSION.zip"));
        Map<String, String> artifactsByFlags =
                Map.of(
                        "--storage-state=xodus",
                        "backends-xodus",
                        "--transport=http2",
                        "transports-http2",
                        "--auto-tls",
                        "engine-auto-tls",
                        "--auth-token=jwt,sign-method=HS256",
                        "engine-jwt",
                        "--backup-url=file://" + project.resolve("backups"),
                        "engine-compression",
                        "--enable-v2",
                        "engine-v2",
                        "--enable-console",
                        "engine-console",
                        "--enable-distributed-tracing",
                        "engine-tracing",
                        "--plugins-dir=" + project.resolve("plugins"),
                        "engine-service-host",
                        "--service-plugin=registry --listen-extension-urls=" + freeUrl(),
                        "engine-service-host");
        for (String mode : List.of(CLASS_PATH, MODULE_PATH)) {
            Member member = create(mode);
            member.start();
            sh(
                    "\"$1\" --dial-timeout=60s --command-timeout=60s --endpoints=$2 put a b",
                    Binaries.quorateEtcdctl(),
                    member.endpoint());
            member.kill();
            for (var entry : artifactsByFlags.entrySet()) {
                assertFails(
                        create(mode).addFlags(entry.getKey().split(" ")),
                        "io.quorate:quorate-" + entry.getValue());
            }
        }
    }

    @Test
    void allArtifactsBindInEveryKindOfApplication() throws Exception {
        build(FULL + OTHERS, "", "spring-boot:repackage shade:shade");
        for (String jar : sh("ls server.d/dependency").lines().toList()) {
            assertFalse(
                    jar.matches(
                            "(logback|log4j|slf4j-(?!api)|jsr305|error_prone|j2objc|animal|listenable).*"),
                    jar);
        }
        for (String mode :
                List.of(
                        CLASS_PATH,
                        MODULE_PATH,
                        "-jar \"$0.d/app-1-boot.jar\"",
                        "-cp \"$0.d/shaded.jar\" app.Main")) {
            assertServes(
                    create(mode)
                            .addFlags(
                                    "--enable-distributed-tracing",
                                    "--plugins=memory,encryption,s3,hazelcast,oidc,schema"));
        }
    }

    /** The test above has the newest versions. */
    @Test
    void oldestSupportedLibrariesWork() throws Exception {
        String versions =
                """
                com.google.protobuf:protobuf-bom:4.28.2 io.grpc:grpc-bom:1.66.0 tools.jackson:jackson-bom:3.0.0
                io.opentelemetry:opentelemetry-bom:1.59.0
                com.google.guava:guava:32.1.3-jre com.nimbusds:nimbus-jose-jwt:9.37.3
                """;
        build(FULL + " engine-tracing", versions, "");
        assertServes(
                create(CLASS_PATH)
                        .addFlags(
                                "--enable-distributed-tracing",
                                "--distributed-tracing-sampling-rate=1000000"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.springframework.boot:spring-boot-dependencies:4.0.4 org.springframework.grpc:spring-grpc-dependencies:1.0.2",
                "org.springframework.boot:spring-boot-dependencies:4.2.1",
                "io.quarkus:quarkus-bom:3.33.2"
            })
    void versionsOfAFrameworkWork(String boms) throws Exception {
        build(FULL, boms, "");
        assertServes(create(CLASS_PATH));
    }

    @Test
    void springBoot3NeedsALaterJerseyOnlyForTheModulesThatUseIt() throws Exception {
        String boot = "org.springframework.boot:spring-boot-dependencies:3.5.16";
        build(FULL, boot, "");
        assertFails(create(CLASS_PATH), "jersey-server 3.1.11 is not supported");
        sh("cd server.d/dependency; rm quorate-engine-v2-* quorate-engine-service-host-*");
        create(CLASS_PATH).start();
        build(FULL, "org.glassfish.jersey:jersey-bom:4.0.2 " + boot, "");
        assertServes(create(CLASS_PATH));
    }

    @Test
    void unsupportedLibraryFailsBeforeAnythingIsOpened() throws Exception {
        build(
                MINIMAL,
                "com.google.protobuf:protobuf-java:3.25.9",
                "spring-boot:repackage shade:shade");
        for (String mode : List.of(CLASS_PATH, MODULE_PATH, "-jar \"$0.d/app-1-boot.jar\"")) {
            Member member = create(mode);
            assertFails(member, "protobuf-java 3.25.9 is not supported");
            assertFalse(Files.exists(member.dataDir()));
        }
        assertFails(create("-cp \"$0.d/shaded.jar\" app.Main"), "use protobuf-java [4.28.2");
    }

    private static void assertFails(Member member, String message) {
        member.launch();
        assertEquals(1, member.awaitExit(), member::log);
        assertTrue(member.log().contains(message), member::log);
    }

    /** Runs the member in a cluster with one from the tarball, and with a plugin directory. */
    private void assertServes(Member member) throws IOException {
        sh(
                "unzip -qo \"$1\" 'ldap/*' -d plugins; echo secret >key",
                release.file("quorate-plugin-ldap-VERSION.zip"));
        Member peer = members.create("tarball", Binaries.quorate());
        String services = freeUrl();
        member.addFlags(
                "--name=a",
                "--storage-log=xodus",
                "--storage-state=xodus",
                "--auto-tls",
                "--listen-metrics-urls=" + freeUrl().replace("http:", "https:"),
                "--enable-v2",
                "--enable-console",
                "--plugins-dir=" + project.resolve("plugins"),
                "--service-plugin=registry",
                "--listen-extension-urls=" + services,
                "--auth-token=jwt,sign-method=HS256,priv-key=" + project.resolve("key"));
        peer.addFlags("--name=b");
        String cluster = "--initial-cluster=a=" + member.peerUrl() + ",b=" + peer.peerUrl();
        String backups = "--backup-url=file://" + members.newDirectory("backups");
        for (Member each : List.of(member, peer)) {
            each.asClusterMember().addFlags(cluster, backups, "--transport=http2");
        }
        peer.launch();
        member.start();
        peer.awaitLog("ready to serve client requests");
        var result =
                ReleaseArtifacts.trySh(
                        project,
                        WORKLOAD,
                        Binaries.quorateEtcdctl(),
                        "http://" + member.endpoint(),
                        "http://" + peer.endpoint(),
                        services,
                        Binaries.grpcurl());
        member.kill();
        peer.kill();
        assertEquals(0, result.exitCode(), () -> result.stdout() + member.log());
        assertFalse(member.log().matches("(?s).*java\\.lang\\.\\w+Error.*"), member::log);
    }

    /** Builds the application. Each argument is a list that is separated by white space. */
    private void build(String artifacts, String managedVersions, String goals) throws Exception {
        project = members.newDirectory("project");
        var managed = new StringBuilder();
        String bom = "io.quorate:quorate-distribution-bom:" + release.version();
        for (String coordinates : (bom + " " + managedVersions).split("\\s+")) {
            String[] parts = coordinates.split(":");
            String scope =
                    parts[1].matches(".*-(bom|dependencies)")
                            ? "<type>pom</type><scope>import</scope>"
                            : "";
            managed.append(
                    dependency(parts[0], parts[1], "<version>" + parts[2] + "</version>" + scope));
        }
        var dependencies = new StringBuilder();
        for (String artifact : artifacts.split(" ")) {
            dependencies.append(dependency("io.quorate", "quorate-" + artifact, ""));
        }
        Files.writeString(project.resolve("pom.xml"), POM.formatted(managed, dependencies));
        Path sources = Files.createDirectories(project.resolve("src/main/java/app"));
        Files.writeString(sources.resolve("Main.java"), MAIN);
        // The oldest libraries are not all modules.
        if (!goals.isEmpty() || managedVersions.isEmpty()) {
            Files.writeString(
                    sources.resolveSibling("module-info.java"),
                    "module app { requires io.quorate.server; }");
        }
        String command = "mvn -B -ntp -T1 compiler:compile jar:jar dependency:copy-dependencies ";
        VendorGuideIT.runScript(command + goals, project, release.environment(project));
    }

    private static String dependency(String group, String artifact, String rest) {
        return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s</dependency>"
                .formatted(group, artifact, rest);
    }

    private Member create(String mode) throws IOException {
        Path script = project.resolve("server");
        Files.writeString(
                script,
                "#!/bin/sh\nexec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 "
                        + mode
                        + " \"$@\"\n");
        sh("chmod +x server");
        return members.create("application", script);
    }

    private static String freeUrl() {
        return "http://127.0.0.1:" + Member.freePort();
    }

    private String sh(String script, Object... arguments) {
        return ReleaseArtifacts.sh(project, script, arguments);
    }
}
