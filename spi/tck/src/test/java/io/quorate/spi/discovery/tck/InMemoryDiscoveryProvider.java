package io.quorate.spi.discovery.tck;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A correct discovery plugin with an in-memory registry. Subclasses override single steps to inject
 * defects.
 */
class InMemoryDiscoveryProvider implements DiscoveryProvider {
    private static final Map<String, Cluster> CLUSTERS = new ConcurrentHashMap<>();

    static Map<String, String> createCluster(int size) {
        String token = "t" + CLUSTERS.size();
        CLUSTERS.put(token, new Cluster(size, new TreeMap<>()));
        return Map.of("token", token, "password", "open-sesame");
    }

    static void loseClusters() {
        CLUSTERS.clear();
    }

    record Cluster(int size, TreeMap<String, List<String>> members) {}

    @Override
    public String name() {
        return "heap";
    }

    @Override
    public String description() {
        return "in-memory registry for tests";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public InitialCluster discover(DiscoveryEnv env) {
        String token = env.settings().getString("token", "");
        String password = readPassword(env);
        Duration max = Duration.ofMinutes(1);
        long deadline =
                System.nanoTime()
                        + env.settings().getDuration("timeout", max, Duration.ZERO, max).toNanos();
        rejectUnknownSettings(env);
        if (!password.equals("open-sesame")) throw authenticationFailure(password);
        Cluster cluster = CLUSTERS.get(token);
        if (cluster == null) return giveUp(env, "the registry is unavailable");
        synchronized (cluster) {
            register(cluster, env);
            cluster.notifyAll();
            while (cluster.members.size() < cluster.size && waitsForAllMembers()) {
                if (!CLUSTERS.containsKey(token)) return giveUp(env, "the registry is unavailable");
                if (System.nanoTime() - deadline > 0) return giveUp(env, "timed out");
                awaitRegistration(cluster);
            }
            return buildInitialCluster(cluster, env, token);
        }
    }

    InitialCluster giveUp(DiscoveryEnv env, String reason) {
        throw new DiscoveryException(reason);
    }

    void awaitRegistration(Cluster cluster) {
        try {
            cluster.wait(50);
        } catch (InterruptedException e) {
            throw new DiscoveryException("interrupted while waiting for members", e);
        }
    }

    String readPassword(DiscoveryEnv env) {
        return env.settings().getSecret("password");
    }

    void rejectUnknownSettings(DiscoveryEnv env) {
        env.settings().rejectUnknown();
    }

    DiscoveryException authenticationFailure(String password) {
        return new DiscoveryException("the password is wrong");
    }

    void register(Cluster cluster, DiscoveryEnv env) {
        if (cluster.members.size() == cluster.size) return;
        cluster.members.putIfAbsent(env.name(), env.peerUrls());
    }

    boolean waitsForAllMembers() {
        return true;
    }

    InitialCluster buildInitialCluster(Cluster cluster, DiscoveryEnv env, String token) {
        return new InitialCluster(cluster.members, token);
    }
}
