package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the ports that speak HTTP/2 behind nginx's {@code grpc_pass}. */
@Tag("nightly")
final class NginxIT {
    private static final String CONFIG =
            """
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log error.log;
            events {}
            http {
                access_log off;
                client_body_temp_path tmp;
                fastcgi_temp_path tmp;
                proxy_temp_path tmp;
                scgi_temp_path tmp;
                uwsgi_temp_path tmp;
                %s
            }
            """;

    @RegisterExtension final Members members = Members.perTest();

    private final List<Process> proxies = new ArrayList<>();

    @AfterEach
    void stopProxies() {
        proxies.forEach(Processes::kill);
    }

    /** Starts nginx, and returns its error log. */
    private Path startNginx(String servers, int port) throws IOException {
        Path directory = members.newDirectory("nginx");
        Files.writeString(directory.resolve("nginx.conf"), CONFIG.formatted(servers));
        Process nginx =
                new ProcessBuilder(
                                Binaries.nginx().toString(),
                                "-p",
                                directory + "/",
                                "-c",
                                "nginx.conf",
                                "-e",
                                "error.log")
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("output.log").toFile())
                        .start();
        proxies.add(nginx);
        assertTrue(Wait.listensInTime(nginx, port), () -> "see " + directory);
        return directory.resolve("error.log");
    }

    @Test
    void servicePluginsAnswerRepeatedlyOnOneConnection() throws IOException {
        Path plugins = members.newDirectory("plugins");
        ProbePlugin.SERVICE.build(plugins.resolve("service"), "service", "");
        int servicePort = Member.freePort();
        members.start(
                "m",
                Binaries.quorate(),
                "--plugins-dir=" + plugins,
                "--service-plugin=service",
                "--service-timeout=60s",
                "--listen-extension-urls=http://127.0.0.1:" + servicePort);
        int grpcPort = Member.freePort();
        int restPort = Member.freePort();
        Path errors =
                startNginx(
                        """
                        upstream member { server 127.0.0.1:%d; keepalive 1; }
                        grpc_set_header Host $http_host;
                        server { listen 127.0.0.1:%d http2; location / { grpc_pass grpc://member; } }
                        server { listen 127.0.0.1:%d; location / { grpc_pass grpc://member; } }
                        """
                                .formatted(servicePort, grpcPort, restPort),
                        restPort);

        for (int i = 0; i < 3; i++) {
            Exec.Result list =
                    Exec.run(
                            List.of(
                                    Binaries.grpcurl().toString(),
                                    "-plaintext",
                                    "127.0.0.1:" + grpcPort,
                                    "list"),
                            Map.of(),
                            "");
            assertEquals(0, list.exitCode(), list + Files.readString(errors));
            try (InputStream response =
                    URI.create("http://127.0.0.1:" + restPort + "/service/run")
                            .toURL()
                            .openStream()) {
                assertEquals("done", new String(response.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertEquals(List.of(), errorLines(errors));
    }

    private static List<String> errorLines(Path log) throws IOException {
        return Files.readAllLines(log).stream().filter(line -> line.contains("[error]")).toList();
    }

    @Test
    void http2TransportReplicatesThroughTheLocationOfItsReadme() throws IOException {
        Path readme = Path.of(System.getProperty("quorate.base"), "transports/http2/README.md");
        String location = Files.readString(readme).split("```nginx")[1].split("```")[0];
        var cluster = new Cluster(members, Binaries.quorate());
        List<Path> logs = new ArrayList<>();
        for (String name : List.of("a", "b")) {
            int port = Member.freePort();
            Member member =
                    cluster.withMember(name, "--transport=http2")
                            .member(name)
                            .withAdvertisedPeerPort(port);
            logs.add(
                    startNginx(
                            "server { listen 127.0.0.1:%d http2; %s }"
                                    .formatted(
                                            port, location.replace("2380", "" + member.peerPort())),
                            port));
        }

        try (var client = new EtcdClient(cluster.start().awaitLeader())) {
            for (int i = 0; i < 20; i++) {
                client.kvBlocking.put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("key"))
                                .setValue(ByteString.copyFrom(new byte[256 << 10]))
                                .build());
            }
        }

        cluster.awaitSameHash();
        for (Path log : logs) {
            assertTrue(!Files.readString(log).contains("too large"), Files.readString(log));
        }
    }
}
