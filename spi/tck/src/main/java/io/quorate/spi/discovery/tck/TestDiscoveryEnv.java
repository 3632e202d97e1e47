package io.quorate.spi.discovery.tck;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.plugin.Settings;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;

/** A {@link DiscoveryEnv} for tests. Plugins may also use it in their own tests. */
public record TestDiscoveryEnv(String name, List<String> peerUrls, String token, Settings settings)
        implements DiscoveryEnv {
    /** Creates an environment with the cluster token {@code etcd-cluster}. */
    public static TestDiscoveryEnv of(
            String name,
            List<String> peerUrls,
            DiscoveryProvider plugin,
            Map<String, String> settings) {
        return new TestDiscoveryEnv(
                name,
                peerUrls,
                "etcd-cluster",
                new Settings("discovery " + plugin.name(), settings));
    }

    @Override
    public long memberId(String clusterToken) {
        String input = String.join("", peerUrls.stream().sorted().toList()) + clusterToken;
        try {
            byte[] digest =
                    MessageDigest.getInstance("SHA-1")
                            .digest(input.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(digest).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("SHA-1 is required on every Java platform", e);
        }
    }
}
