package io.quorate.spi.discovery;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

import java.util.List;

/** Describes the bootstrapping member to a {@link DiscoveryProvider}. */
@Stable(since = "1.0")
public interface DiscoveryEnv {
    /** Returns the member's name. */
    String name();

    /** Returns the member's advertised peer URLs; never empty. */
    List<String> peerUrls();

    /**
     * Returns the value of {@code --initial-cluster-token}. This is the cluster token unless the
     * discovery mechanism defines its own.
     */
    String token();

    /**
     * Returns the ID that this member has in a cluster with the given token. The ID is derived from
     * the token and the member's peer URLs, so it is unique per member and stable across retries.
     * Use it as the registration key.
     *
     * @return an unsigned 64-bit ID
     */
    long memberId(String token);

    /** Returns the settings of this plugin. */
    Settings settings();
}
