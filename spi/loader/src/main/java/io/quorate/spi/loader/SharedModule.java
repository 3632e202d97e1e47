package io.quorate.spi.loader;

import java.util.ArrayList;
import java.util.List;

/**
 * A module of the server that plugins can see. {@code docs/extending/libraries.md} publishes the
 * lists of this class, and removing an entry breaks existing plugins.
 *
 * @param members names of packages or classes; a name that ends in a dot stands for all packages
 *     below it
 */
record SharedModule(String name, List<String> members) {
    static final List<SharedModule> FOR_ALL_PLUGINS =
            List.of(
                    of("io.quorate.spi.plugin"),
                    of("io.quorate.spi.storage"),
                    of("io.quorate.spi.toolkit"),
                    of("io.quorate.spi.transport"),
                    of("io.quorate.spi.discovery"),
                    of("io.quorate.spi.service"),
                    of(
                            "io.quorate.spi.extension",
                            "io.quorate.spi.admission",
                            "io.quorate.spi.audit",
                            "io.quorate.spi.authentication",
                            "io.quorate.spi.backup",
                            "io.quorate.spi.crypto",
                            "io.quorate.spi.witness"),
                    of(
                            "io.quorate.transport.common",
                            "io.quorate.transport.common",
                            "io.quorate.transport.common.framed"),
                    of(
                            "io.quorate.api.common",
                            "io.quorate.api.common.HostLookup",
                            "io.quorate.api.common.IpLiteral",
                            "io.quorate.api.common.MemberUrl",
                            "io.quorate.api.common.TextFiles",
                            "io.quorate.api.common.InvalidValueException"),
                    of("org.jspecify", "org.jspecify.annotations"),
                    of(
                            "org.slf4j",
                            "org.slf4j",
                            "org.slf4j.event",
                            "org.slf4j.helpers",
                            "org.slf4j.spi"));

    /** The APIs through which the server calls service classes, and those in their signatures. */
    static final List<SharedModule> FOR_SERVICE_PLUGINS =
            List.of(
                    of("jakarta.inject"),
                    of(
                            "jakarta.ws.rs",
                            "jakarta.ws.rs",
                            "jakarta.ws.rs.client",
                            "jakarta.ws.rs.container",
                            "jakarta.ws.rs.core",
                            "jakarta.ws.rs.ext",
                            "jakarta.ws.rs.sse"),
                    of("io.grpc"),
                    of("io.grpc.stub", "io.grpc.stub", "io.grpc.stub.annotations"),
                    of("io.grpc.protobuf"),
                    of("io.grpc.protobuf.lite"),
                    of("com.google.protobuf"),
                    of(
                            "proto.google.common.protos",
                            "com.google.api",
                            "com.google.rpc",
                            "com.google.type"),
                    of("com.google.common", "com.google.common."));

    private static SharedModule of(String name, String... members) {
        return new SharedModule(name, members.length == 0 ? List.of(name) : List.of(members));
    }

    /** Returns the modules that the plugin with these jars can see. */
    static List<SharedModule> visibleTo(List<PluginJar> jars) {
        List<SharedModule> modules = new ArrayList<>(FOR_ALL_PLUGINS);
        if (jars.stream().anyMatch(jar -> jar.declares("io.quorate.spi.service.ServiceProvider"))) {
            if (ApiClassLoader.HOST.getResource("io/quorate/spi/service/Store.class") == null) {
                String problem =
                        " is a service plugin; add the dependency io.quorate:quorate-engine-service-host";
                throw new PluginLoadException(jars.getFirst().path() + problem, null);
            }
            modules.addAll(FOR_SERVICE_PLUGINS);
        }
        return modules;
    }

    /** Returns whether a package or class is listed. */
    boolean contains(String name) {
        for (String member : members) {
            if (member.endsWith(".") ? name.startsWith(member) : name.equals(member)) return true;
        }
        return false;
    }
}
