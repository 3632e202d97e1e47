package io.quorate.transport.hazelcast;

import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.tck.TransportContract;

import org.junit.jupiter.api.Tag;

import java.util.Map;

/** Runs the transport TCK. Members with odd and even IDs use different Hazelcast members. */
@Tag("ci")
final class HazelcastTransportIT extends TransportContract {
    @Override
    protected TransportProvider provider() {
        return sharedClusterProvider();
    }

    /** Returns a provider that uses the already running Hazelcast members. */
    static TransportProvider sharedClusterProvider() {
        return new SharedClusterProvider();
    }

    @Override
    protected boolean usesTcp() {
        return false;
    }

    @Override
    protected boolean supportsTls() {
        return false;
    }

    @Override
    protected Map<String, String> shortTimeoutSettings() {
        return Map.of(
                "connect-timeout", "2s",
                "ping-interval", "100ms",
                "idle-timeout", "2s",
                "backoff-min", "5ms",
                "backoff-max", "50ms");
    }

    @Override
    protected Map<String, String> smallQueueSettings() {
        return Map.of("queue-bytes", "1MiB", "ping-interval", "100ms", "backoff-max", "50ms");
    }

    private static final class SharedClusterProvider implements TransportProvider {
        @Override
        public String name() {
            return HazelcastTransportProvider.NAME;
        }

        @Override
        public String description() {
            return "hazelcast on shared test members";
        }

        @Override
        public int spiMajor() {
            return SPI_MAJOR;
        }

        @Override
        public Transport open(TransportEnv env, TransportHandler handler) {
            boolean hasOddMemberId = env.self().memberId() % 2 != 0;
            return HazelcastTransportProvider.open(
                    env,
                    env.settings(),
                    handler,
                    new TopicNetwork(
                            hasOddMemberId
                                    ? SharedHazelcastCluster.FIRST
                                    : SharedHazelcastCluster.SECOND,
                            () -> {}));
        }
    }
}
