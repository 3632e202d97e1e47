package io.quorate.transport.hazelcast;

import com.hazelcast.config.ClassFilter;
import com.hazelcast.config.Config;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.TransportException;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;

/**
 * How a member takes part in a Hazelcast cluster.
 *
 * @param listen the one address that its Hazelcast listens at, {@code host:port}
 * @param members addresses of the Hazelcast cluster, which is formed or joined there
 * @param clusterName of the Hazelcast cluster
 */
record HazelcastSettings(String listen, List<String> members, String clusterName) {
    static HazelcastSettings of(Settings settings) {
        String listen = settings.getString("listen", "").strip();
        String members = settings.getString("members", "");
        String name = settings.getString("cluster-name", "quorate");
        if (listen.isEmpty() || members.isBlank()) {
            throw new IllegalArgumentException(
                    "the transport \"hazelcast\" needs two addresses: --transport-setting"
                            + " hazelcast.listen=10.0.0.1:5701 for this member, and --transport-setting"
                            + " hazelcast.members=10.0.0.1:5701,10.0.0.2:5701,10.0.0.3:5701 for all");
        }
        List<String> all = Stream.of(members.strip().split("\\s*,\\s*")).toList();
        all.forEach(HazelcastSettings::parse);
        parse(listen);
        return new HazelcastSettings(listen, all, name);
    }

    private static MemberUrl parse(String address) {
        try {
            MemberUrl parsed = MemberUrl.parse("http://" + address);
            if (!parsed.host().isEmpty() && parsed.port() > 0) return parsed;
        } catch (InvalidValueException e) {
            // Told below, as a text without a port is.
        }
        throw new IllegalArgumentException(
                "\""
                        + address
                        + "\" is no address for hazelcast.listen or hazelcast.members; it must be a"
                        + " host and a port, such as 10.0.0.1:5701");
    }

    /**
     * Starts Hazelcast, which takes some seconds and longer where the others are not up yet.
     *
     * @throws TransportException when it does not start
     */
    HazelcastInstance start() {
        try {
            return Hazelcast.newHazelcastInstance(config());
        } catch (RuntimeException e) {
            throw new TransportException(
                    "Hazelcast does not start at "
                            + listen
                            + ": "
                            + e.getMessage()
                            + "; hazelcast.listen must be a free address of this machine, and"
                            + " hazelcast.cluster-name that of the members at "
                            + String.join(",", members),
                    e);
        }
    }

    private Config config() {
        Config config = new Config().setClusterName(clusterName);
        // Without partitions it can hold no data, neither ours nor that of others.
        config.setLiteMember(true);
        config.setProperty("hazelcast.phone.home.enabled", "false");
        config.setProperty("hazelcast.logging.type", "jdk");
        config.setProperty("hazelcast.shutdownhook.enabled", "false");
        // Members that started alone, or were cut off, find each other again within seconds.
        config.setProperty("hazelcast.merge.first.run.delay.seconds", "2");
        config.setProperty("hazelcast.merge.next.run.delay.seconds", "2");
        // It would wait for more to join at once; a cluster has three members, not a hundred.
        config.setProperty("hazelcast.wait.seconds.before.join", "0");
        // For three members it needs no thread for each processor.
        config.setProperty("hazelcast.io.thread.count", "1");
        config.setProperty("hazelcast.event.thread.count", "1");
        config.setProperty("hazelcast.operation.generic.thread.count", "2");
        config.getMetricsConfig().setEnabled(false);
        // Bytes need no classes. Hazelcast sends errors of its own as objects, so its classes and
        // the JDK's may come, which is the default, and no others.
        config.getSerializationConfig()
                .setJavaSerializationFilterConfig(
                        new JavaSerializationFilterConfig()
                                .setWhitelist(new ClassFilter().addPrefixes("com.hazelcast.")));
        configureNetwork(config);
        return config;
    }

    /** One address to listen at, and those to look for others; nothing else. */
    private void configureNetwork(Config config) {
        MemberUrl listenUrl = parse(listen);
        InetAddress host = resolve(listenUrl);
        if (host instanceof Inet6Address) {
            config.setProperty("hazelcast.prefer.ipv4.stack", "false");
        }
        config.setProperty("hazelcast.socket.bind.any", "false");
        NetworkConfig network =
                config.getNetworkConfig().setPort(listenUrl.port()).setPortAutoIncrement(false);
        network.getInterfaces().setEnabled(true).addInterface(host.getHostAddress());
        JoinConfig join = network.getJoin();
        // It starts multicast by itself although that is disabled.
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(members).setConnectionTimeoutSeconds(2);
    }

    private static InetAddress resolve(MemberUrl listenUrl) {
        try {
            InetAddress host = HostLookup.addresses(listenUrl.host()).getFirst();
            if (!host.isAnyLocalAddress()) return host;
        } catch (UnknownHostException e) {
            throw new TransportException(
                    "hazelcast.listen: the host " + listenUrl.host() + " is not known", e);
        }
        throw new IllegalArgumentException(
                "hazelcast.listen must be the address that the other members reach, not "
                        + listenUrl.host());
    }
}
