package io.quorate.spring;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Prepares Spring Boot applications and members. Not thread-safe. */
@EnableAutoConfiguration
final class Applications {
    /** Below the ephemeral range, and apart from those of the tests of other modules. */
    private static int nextPort = 9600;

    /** Returns an application without beans of its own. Its leases outlast every test. */
    static SpringApplicationBuilder application(String... properties) {
        return new SpringApplicationBuilder(Applications.class)
                .registerShutdownHook(false)
                .properties("spring.main.banner-mode=off", "logging.level.root=warn")
                // Actuator creates the health endpoint only if something exposes it.
                .properties(
                        "management.endpoints.jmx.exposure.include=health",
                        "spring.jmx.enabled=true",
                        "spring.jmx.unique-names=true")
                .properties("quorate.session-ttl=1h", "quorate.connect-timeout=1m")
                .properties(properties);
    }

    /** Returns an application that embeds a member with these flags. */
    static SpringApplicationBuilder embedding(Map<String, String> flags) {
        SpringApplicationBuilder application = application();
        flags.forEach(
                (flag, value) -> application.properties(Map.of("quorate.member." + flag, value)));
        return application;
    }

    /** Returns the flags of a cluster of one without a client port, in a mutable map. */
    static Map<String, String> memberFlags(Path directory, String name) {
        String peerUrl = "http://127.0.0.1:" + freePort();
        return new LinkedHashMap<>(
                Map.of(
                        "name",
                        name,
                        "data-dir",
                        directory.resolve(name).toString(),
                        "listen-client-urls",
                        "none",
                        "listen-peer-urls",
                        peerUrl,
                        "initial-advertise-peer-urls",
                        peerUrl,
                        "initial-cluster",
                        name + "=" + peerUrl));
    }

    /** Adds a client port to the flags, and returns its number. */
    static int openClientPort(Map<String, String> flags, String scheme) {
        int port = freePort();
        flags.put("listen-client-urls", scheme + "://127.0.0.1:" + port);
        flags.put("advertise-client-urls", scheme + "://127.0.0.1:" + port);
        return port;
    }

    static int freePort() {
        try (var socket = new ServerSocket(nextPort++, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (BindException e) {
            return freePort();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
