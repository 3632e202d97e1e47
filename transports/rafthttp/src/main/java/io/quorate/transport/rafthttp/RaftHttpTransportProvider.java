package io.quorate.transport.rafthttp;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.common.TransportSettings;

/** Provides the {@code rafthttp} transport. */
public final class RaftHttpTransportProvider implements TransportProvider {
    @Override
    public String name() {
        return "rafthttp";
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
        return "etcd's peer protocol, for clusters with etcd members";
    }

    @Override
    public boolean supportsUnixSockets() {
        return true;
    }

    @Override
    public boolean supportsEtcdPeers() {
        return true;
    }

    @Override
    public void checkSettings(Settings settings) {
        TransportSettings.check(settings);
    }

    @Override
    public Transport open(TransportEnv env, TransportHandler handler) {
        return new RaftHttpTransport(env, handler);
    }
}
