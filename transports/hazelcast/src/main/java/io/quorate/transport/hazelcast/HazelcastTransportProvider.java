package io.quorate.transport.hazelcast;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.common.PeerUrls;
import io.quorate.transport.common.TransportSettings;
import io.quorate.transport.common.framed.FramedTransport;

import java.net.InetSocketAddress;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Provides the {@code hazelcast} transport. */
public final class HazelcastTransportProvider implements TransportProvider {
    static final String NAME = "hazelcast";

    /** The error message for {@code https} peer URLs. */
    static final String NO_TLS_MESSAGE =
            "the transport \"hazelcast\" cannot encrypt: Hazelcast's free edition has no TLS; use"
                    + " http in all peer URLs on a trusted network, or --transport=tcp";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public String description() {
        return "topics of a Hazelcast cluster, without TLS";
    }

    @Override
    public void checkSettings(Settings settings) {
        HazelcastSettings own = HazelcastSettings.read(settings);
        TransportSettings.check(settings);
        own.validate();
    }

    @Override
    public Transport open(TransportEnv env, TransportHandler handler) {
        rejectTls(env);
        // The Hazelcast settings and the common transport settings are read from one Settings
        // object, so that it rejects only the keys that neither declares.
        Settings settings = env.settings();
        var supervisor = new HazelcastSupervisor(HazelcastSettings.of(settings)::startHazelcast);
        var network = new TopicNetwork(supervisor.instance(), supervisor::close);
        Transport transport = open(env, settings, handler, network);
        supervisor.start(task -> env.supervise("hazelcast", task), network::moveTo);
        return transport;
    }

    /** Opens the transport on a network, which it closes, also if it fails to open. */
    static Transport open(
            TransportEnv env, Settings settings, TransportHandler handler, TopicNetwork network) {
        try {
            rejectTls(env);
            FramedTransport transport =
                    FramedTransport.open(env, settings, handler, new TopicPipeFactory(network));
            network.listen(localAddresses(env, transport), transport::accept);
            return transport;
        } catch (RuntimeException e) {
            network.close();
            throw e;
        }
    }

    private static void rejectTls(TransportEnv env) {
        boolean listensWithTls =
                IntStream.range(0, env.listenAddresses().size()).anyMatch(env::secure);
        if (listensWithTls
                || PeerUrls.validUrls(env.self()).stream().anyMatch(MemberUrl::isSecure)) {
            throw new TransportException(NO_TLS_MESSAGE, null);
        }
    }

    /**
     * Returns the addresses by which peers may refer to this member: the advertised and the bound
     * ones.
     */
    private static Set<String> localAddresses(TransportEnv env, Transport transport) {
        Set<String> addresses = new TreeSet<>();
        for (MemberUrl url : PeerUrls.validUrls(env.self())) {
            if (url.isUnixSocket()) continue;
            addresses.add(TopicNetwork.canonicalAddress(url.host(), url.port()));
        }
        for (InetSocketAddress boundAddress : transport.addresses()) {
            addresses.add(
                    TopicNetwork.canonicalAddress(
                            boundAddress.getAddress().getHostAddress(), boundAddress.getPort()));
        }
        return addresses;
    }
}
