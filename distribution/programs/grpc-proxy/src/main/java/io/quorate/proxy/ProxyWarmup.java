package io.quorate.proxy;

import io.quorate.api.client.Client;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.cli.flag.FlagValues;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The proxy's part of the training run for the AOT cache of {@code bin/etcd}. With the cache, a
 * proxy reaches full speed in seconds instead of half a minute.
 */
public final class ProxyWarmup {
    private static final int WATCH_COUNT = 50;
    private static final int EVENT_COUNT = 400;

    private ProxyWarmup() {}

    /**
     * Starts a proxy, forwards some RPCs, and fans events out to many watches on one key.
     *
     * @param endpoint the address of a running member
     * @param socket the Unix domain socket on which the proxy listens
     */
    public static void run(String endpoint, Path socket) throws Exception {
        FlagValues flags =
                FlagValues.parse(List.of(ProxyFlags.ALL), List.of("--endpoints=" + endpoint));
        ProxyConfig defaults = ProxyFlags.toConfig(flags);
        var listener =
                new ProxyConfig.ListenerConfig(
                        MemberUrl.parse("unix://" + socket),
                        List.of(),
                        Optional.empty(),
                        defaults.listener().connections(),
                        false);
        var config = new ProxyConfig(listener, defaults.upstream(), "", Optional.empty());
        try (GrpcProxy proxy = GrpcProxy.start(config);
                Client client = Client.connect(ClientConfig.of(proxy.address().text()))) {
            List<Watch> watches = new ArrayList<>();
            for (int i = 0; i < WATCH_COUNT; i++) watches.add(client.watch("watched"));
            for (int event = 0; event < EVENT_COUNT; event++) {
                client.kv().put("watched", "value" + event);
                watches.forEach(Watch::next);
            }
            client.kv().get("watched");
            watches.forEach(Watch::close);
        }
    }
}
