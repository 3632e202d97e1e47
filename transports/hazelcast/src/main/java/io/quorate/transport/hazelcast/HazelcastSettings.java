package io.quorate.transport.hazelcast;

import com.hazelcast.config.ClassFilter;
import com.hazelcast.config.Config;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.ListenerConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.TransportException;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;

/**
 * The settings of the embedded Hazelcast member.
 *
 * @param listen its only listen address, as {@code host:port}
 * @param members the addresses at which the Hazelcast cluster is formed or joined
 * @param clusterName the name of the Hazelcast cluster
 */
record HazelcastSettings(String listen, List<String> members, String clusterName) {
    static HazelcastSettings of(Settings settings) {
        HazelcastSettings result = read(settings);
        result.validate();
        return result;
    }

    static HazelcastSettings read(Settings settings) {
        return new HazelcastSettings(
                settings.getString("listen", "").strip(),
                List.of(settings.getString("members", "").strip().split("\\s*,\\s*")),
                settings.getString("cluster-name", "quorate"));
    }

    void validate() {
        if (listen.isEmpty() || String.join("", members).isEmpty()) {
            throw new IllegalArgumentException(
                    "the transport \"hazelcast\" requires two settings: --transport-setting"
                            + " hazelcast.listen=10.0.0.1:5701 for this member, and --transport-setting"
                            + " hazelcast.members=10.0.0.1:5701,10.0.0.2:5701,10.0.0.3:5701 for all"
                            + " members");
        }
        members.forEach(HazelcastSettings::parseAddress);
        parseAddress(listen);
    }

    private static MemberUrl parseAddress(String address) {
        try {
            MemberUrl url = MemberUrl.parse("http://" + address);
            if (!url.host().isEmpty() && url.port() > 0) return url;
        } catch (InvalidValueException e) {
            // Reported below, like an address without a port.
        }
        throw new IllegalArgumentException(
                "invalid address \""
                        + address
                        + "\" in hazelcast.listen or hazelcast.members; expected a"
                        + " host and a port, such as 10.0.0.1:5701");
    }

    /**
     * Starts Hazelcast. This takes several seconds, and longer if the other members are not up yet.
     *
     * @throws TransportException if Hazelcast fails to start
     */
    HazelcastInstance startHazelcast() {
        var joinErrors = new JoinErrors();
        try {
            return Hazelcast.newHazelcastInstance(
                    createConfig().addListenerConfig(new ListenerConfig(joinErrors)));
        } catch (RuntimeException e) {
            Optional<String> reason = joinErrors.text();
            if (reason.isPresent()) {
                throw new TransportException(
                        "cannot join the Hazelcast cluster at "
                                + String.join(",", members)
                                + ": "
                                + reason.get()
                                + "; that cluster must be active, and have this member's minor version of Hazelcast and its hazelcast.cluster-name",
                        e);
            }
            throw new TransportException(
                    "cannot start Hazelcast at "
                            + listen
                            + ": "
                            + e.getMessage()
                            + "; hazelcast.listen must be a free address of this machine",
                    e);
        }
    }

    private Config createConfig() {
        Config config = new Config().setClusterName(clusterName);
        // A lite member has no partitions, so it stores no data.
        config.setLiteMember(true);
        config.setProperty("hazelcast.phone.home.enabled", "false");
        config.setProperty("hazelcast.logging.type", "jdk");
        config.setProperty("hazelcast.shutdownhook.enabled", "false");
        // Merge split clusters within seconds.
        config.setProperty("hazelcast.merge.first.run.delay.seconds", "2");
        config.setProperty("hazelcast.merge.next.run.delay.seconds", "2");
        // Hazelcast keeps a silent connection until this timeout. After a shorter partition, TCP's
        // retransmission backoff delays that connection for almost as long again. The timeout must
        // exceed the heartbeat interval of a site's own members, which is 5 seconds by default.
        setUnlessOverridden(config, "hazelcast.heartbeat.interval.seconds", "1");
        setUnlessOverridden(config, "hazelcast.max.no.heartbeat.seconds", "10");
        // Do not wait for further joiners; the cluster is small.
        config.setProperty("hazelcast.wait.seconds.before.join", "0");
        // A small cluster does not need a thread per processor.
        config.setProperty("hazelcast.io.thread.count", "1");
        config.setProperty("hazelcast.event.thread.count", "1");
        config.setProperty("hazelcast.operation.generic.thread.count", "2");
        config.getMetricsConfig().setEnabled(false);
        // The transport sends only byte arrays. Hazelcast serializes its own errors, so allow its
        // classes and, by default, the JDK's, but no others.
        config.getSerializationConfig()
                .setJavaSerializationFilterConfig(
                        new JavaSerializationFilterConfig()
                                .setWhitelist(new ClassFilter().addPrefixes("com.hazelcast.")));
        configureNetwork(config);
        return config;
    }

    private static void setUnlessOverridden(Config config, String property, String value) {
        config.setProperty(property, System.getProperty(property, value));
    }

    /** Listens on one address and discovers members only from the configured list. */
    private void configureNetwork(Config config) {
        MemberUrl listenUrl = parseAddress(listen);
        InetAddress host = resolve(listenUrl);
        // Otherwise Hazelcast sets the system property java.net.preferIPv4Stack.
        config.setProperty("hazelcast.prefer.ipv4.stack", "false");
        config.setProperty("hazelcast.socket.bind.any", "false");
        NetworkConfig network =
                config.getNetworkConfig().setPort(listenUrl.port()).setPortAutoIncrement(false);
        network.getInterfaces().setEnabled(true).addInterface(host.getHostAddress());
        JoinConfig join = network.getJoin();
        // Auto-detection would start multicast even though it is disabled.
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(members).setConnectionTimeoutSeconds(2);
    }

    private static InetAddress resolve(MemberUrl listenUrl) {
        try {
            InetAddress host = HostLookup.addresses(listenUrl.host()).getFirst();
            if (!host.isAnyLocalAddress()) return host;
        } catch (UnknownHostException e) {
            throw new TransportException("hazelcast.listen: unknown host " + listenUrl.host(), e);
        }
        throw new IllegalArgumentException(
                "hazelcast.listen must be an address that the other members can reach, not "
                        + listenUrl.host());
    }
}
