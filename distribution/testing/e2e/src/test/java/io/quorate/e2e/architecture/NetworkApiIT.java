package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/** Guards against JDK APIs that reject or mishandle host names that etcd accepts. */
final class NetworkApiIT {
    @Test
    void memberUrlsAreNotParsedByTheJdk() throws IOException {
        Set<String> allowedClasses =
                Set.of(
                        // Jersey's API; the host is a constant.
                        "api/jersey/JerseyApplication",
                        // Downloads of plugins.
                        "plugins/PluginSource",
                        // The URL of a store, which names no member and is passed to a plugin as a
                        // URI.
                        "engine/server/plugin/StoreKind",
                        // A resource URL without a host, as ClassLoader requires.
                        "spi/loader/PluginClassLoader");
        Set<String> classNames =
                classesReferencing("java/net/UR[IL]\\.(<init>|create|of|getHost|getAuthority)");
        classNames.removeAll(allowedClasses);
        assertEquals(Set.of(), classNames, "use MemberUrl, GoUrl or HttpUrl");
    }

    @Test
    void serverNamesAreNotValidatedByTheJdk() throws IOException {
        assertEquals(
                Set.of("api/tls/ServerNames"),
                classesReferencing("javax/net/ssl/SNIHostName\\..*"),
                "use ServerNames");
    }

    @Test
    void hostsAreResolvedInOnePlace() throws IOException {
        assertEquals(
                // IpLiteral passes only text in brackets, which the JDK parses and never resolves.
                Set.of("api/dns/DnsResolver", "api/common/HostLookup", "api/common/IpLiteral"),
                classesReferencing("java/net/InetAddress\\.get(All)?ByName"),
                "use HostLookup");
    }

    /** Returns the classes of the distribution that refer to a matching {@code owner.member}. */
    static Set<String> classesReferencing(String memberPattern) throws IOException {
        Set<String> classNames = new TreeSet<>();
        try (DirectoryStream<Path> jars =
                Files.newDirectoryStream(Binaries.home().resolve("lib"), "quorate-*.jar")) {
            for (Path jar : jars) {
                try (JarFile file = new JarFile(jar.toFile())) {
                    for (JarEntry entry : file.stream().toList()) {
                        String name = entry.getName();
                        if (!name.matches("io/quorate/.*\\.class")) continue;
                        try (InputStream in = file.getInputStream(entry)) {
                            if (!refersTo(in.readAllBytes(), memberPattern)) continue;
                        }
                        classNames.add(name.replaceAll("^io/quorate/|(\\$.*)?\\.class$", ""));
                    }
                }
            }
        }
        return classNames;
    }

    private static boolean refersTo(byte[] classFile, String memberPattern) {
        for (PoolEntry entry : ClassFile.of().parse(classFile).constantPool()) {
            if (entry instanceof MemberRefEntry ref
                    && (ref.owner().asInternalName() + "." + ref.name().stringValue())
                            .matches(memberPattern)) {
                return true;
            }
        }
        return false;
    }
}
