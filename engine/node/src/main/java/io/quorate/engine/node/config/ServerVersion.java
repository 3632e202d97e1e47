package io.quorate.engine.node.config;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.Product;

import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor;
import java.util.Arrays;
import java.util.Optional;
import java.util.Properties;

/** The etcd version that this server implements, and helpers for version strings. */
public final class ServerVersion {
    /** The server version reported to clients. */
    public static final String ETCD = EtcdRelease.VERSION;

    /** The cluster version that a leader of this release sets. */
    public static final String CLUSTER = "3.7.0";

    private ServerVersion() {}

    /** Returns the version of Quorate itself, or {@code unknown} outside a jar or module. */
    public static String release() {
        return Optional.ofNullable(ServerVersion.class.getModule().getDescriptor())
                .flatMap(ModuleDescriptor::rawVersion)
                .orElseGet(ServerVersion::mavenVersion);
    }

    /** Returns the version of the product: the vendor's, or else the {@link #release}. */
    public static String productVersion() {
        return Product.CURRENT.version().isEmpty() ? release() : Product.CURRENT.version();
    }

    /** Returns {@code Quorate 1.0.0}, or {@code Acme Store 2.1.0 (Quorate 1.0.0)}. */
    public static String describeProduct() {
        Product product = Product.CURRENT;
        String quorate = Product.STANDARD.title() + " " + release();
        if (product.version().isEmpty()) return quorate;
        return product.title() + " " + product.version() + " (" + quorate + ")";
    }

    /** Unlike the manifest, this file is kept when an application shades the server. */
    private static String mavenVersion() {
        String file = "/META-INF/maven/io.quorate/quorate-engine-node/pom.properties";
        Properties properties = new Properties();
        try (InputStream in = ServerVersion.class.getResourceAsStream(file)) {
            if (in != null) properties.load(in);
            return properties.getProperty("version", "unknown");
        } catch (IOException e) {
            return "unknown";
        }
    }

    /**
     * Returns {@code 3.7} for {@code 3.7.0}. Strings with fewer than two dots are returned
     * unchanged.
     */
    public static String majorMinor(String version) {
        int dot = version.lastIndexOf('.');
        return dot > version.indexOf('.') ? version.substring(0, dot) : version;
    }

    /**
     * Returns whether {@code version} is older than {@code other}. The empty string is the oldest
     * version.
     */
    public static boolean isOlder(String version, String other) {
        if (version.isEmpty() || other.isEmpty()) {
            return version.isEmpty() && !other.isEmpty();
        }
        return Arrays.compare(parseComponents(version), parseComponents(other)) < 0;
    }

    private static int[] parseComponents(String version) {
        return Arrays.stream(version.split("\\.")).mapToInt(Integer::parseInt).toArray();
    }
}
