package io.quorate.transport.hazelcast;

import com.hazelcast.core.HazelcastInstance;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.common.PeerUrls;
import io.quorate.transport.common.framed.FramedTransport;

import java.net.InetSocketAddress;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The transport {@code hazelcast}. */
public final class HazelcastTransportProvider implements TransportProvider {
    static final String NAME = "hazelcast";

    /** What members with {@code https} peer URLs are told. */
    static final String NO_TLS =
            "the transport \"hazelcast\" cannot encrypt: TLS is not in Hazelcast's free edition;"
                    + " use http in all peer URLs on a network that you trust, or --transport=tcp";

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
        return "topics of a Hazelcast cluster, plain";
    }

    @Override
    public Transport open(TransportEnv env, TransportHandler handler) {
        rejectTls(env);
        // One object for both, which refuses in the end what neither has asked for.
        Settings settings = env.settings();
        HazelcastInstance member = HazelcastSettings.of(settings).start();
        return open(env, settings, handler, member, member::shutdown);
    }

    /**
     * @param member a running one, which other transports may use too
     * @param onClose called once when the transport has ended, or could not begin
     */
    static Transport open(
            TransportEnv env,
            Settings settings,
            TransportHandler handler,
            HazelcastInstance member,
            Runnable onClose) {
        TopicNetwork network = new TopicNetwork(member, onClose);
        try {
            rejectTls(env);
            FramedTransport transport =
                    FramedTransport.open(env, settings, handler, new TopicCarrier(network));
            network.accept(addresses(env, transport), transport::accept);
            return transport;
        } catch (RuntimeException e) {
            network.close();
            throw e;
        }
    }

    private static void rejectTls(TransportEnv env) {
        boolean listensWithTls =
                IntStream.range(0, env.listenAddresses().size()).anyMatch(env::secure);
        if (listensWithTls || PeerUrls.valid(env.self()).stream().anyMatch(MemberUrl::isSecure)) {
            throw new TransportException(NO_TLS, null);
        }
    }

    /** What peers may call this member: the URLs that it advertises, and what is bound. */
    private static Set<String> addresses(TransportEnv env, Transport transport) {
        Set<String> addresses = new TreeSet<>();
        for (MemberUrl url : PeerUrls.valid(env.self())) {
            if (url.isUnixSocket()) continue;
            addresses.add(TopicNetwork.address(url.host(), url.port()));
        }
        for (InetSocketAddress bound : transport.addresses()) {
            addresses.add(
                    TopicNetwork.address(bound.getAddress().getHostAddress(), bound.getPort()));
        }
        return addresses;
    }
}
