package io.quorate.engine.server;

import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.listener.ConfigException;
import io.quorate.api.listener.Cors;
import io.quorate.api.listener.GuardedCalls;
import io.quorate.api.listener.KnownHosts;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.front.FrontEnd;
import io.quorate.engine.front.Host;
import io.quorate.engine.front.Installation;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;

/** The front ends that are installed and not switched off. Immutable. */
final class ChosenFrontEnds {
    private final ServerConfig config;
    private final PluginRegistry plugins;
    private final Collection<FrontEnd> chosen;

    /**
     * Looks for them, and opens none.
     *
     * @throws ConfigException for one that is asked for and missing, or that is there twice
     */
    ChosenFrontEnds(ServerConfig config, PluginRegistry plugins) {
        this.config = config;
        this.plugins = plugins;
        this.chosen =
                choose(
                        ServiceLoader.load(FrontEnd.class, ChosenFrontEnds.class.getClassLoader()),
                        config.web().frontEnds().switches());
    }

    static Collection<FrontEnd> choose(
            Iterable<FrontEnd> installed, Map<String, Boolean> switches) {
        Map<String, FrontEnd> byName = new TreeMap<>();
        for (FrontEnd frontEnd : installed) {
            FrontEnd other = byName.put(frontEnd.name(), frontEnd);
            if (other == null) continue;
            throw new ConfigException(
                    "the front end \"%s\" is in %s and in %s; remove one of them"
                            .formatted(frontEnd.name(), location(other), location(frontEnd)));
        }
        switches.forEach((name, on) -> {
            if (!on) {
                byName.remove(name);
            } else if (!byName.containsKey(name)) {
                throw new ConfigException(
                        "--enable-%s is set, but this build is without quorate-engine-%s;"
                                        .formatted(name, name)
                                + " leave the flag out, or use the whole distribution");
            }
        });
        return byName.values();
    }

    private static String location(FrontEnd frontEnd) {
        return Origin.of(frontEnd.getClass()).location();
    }

    /** Opens them, each behind the rules for host names and origins. */
    HttpCalls open(Host host) {
        KnownHosts hosts = new KnownHosts(config.web().hostWhitelist());
        HttpCalls all = HttpCalls.NONE;
        for (FrontEnd frontEnd : chosen) {
            Cors cors =
                    frontEnd.followsCors()
                            ? new Cors(config.web().corsOrigins(), hostNames())
                            : Cors.sameOriginOnly(hostNames());
            all = new GuardedCalls(frontEnd.open(host), hosts, cors).or(all);
        }
        return all;
    }

    /** Returns the configured names by which clients reach the member, without ports. */
    Set<String> hostNames() {
        Set<String> names = new HashSet<>(config.web().hostWhitelist());
        names.remove("*");
        for (MemberUrl url : config.addresses().advertiseClient()) names.add(url.host());
        return Set.copyOf(names);
    }

    /** What they may tell about the member. */
    Installation installation() {
        return new Installation(
                config.dataDir(),
                config.upkeep().effectiveQuotaBytes(),
                hostNames(),
                plugins.listed().stream().map(ChosenFrontEnds::shown).toList(),
                config.web().frontEnds().changedFlags());
    }

    private static Installation.Plugin shown(PluginRegistry.Listed plugin) {
        return new Installation.Plugin(
                plugin.name(), plugin.kind(), plugin.version(), plugin.description());
    }
}
