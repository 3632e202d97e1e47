package io.quorate.transport.http;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.common.TransportSettings;
import io.quorate.transport.common.framed.FramedTransport;

/** Provides the {@code http2} transport. */
public final class HttpTransportProvider implements TransportProvider {
    @Override
    public String name() {
        return "http2";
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
        return "HTTP/2 streams, plain or TLS";
    }

    @Override
    public boolean supportsUnixSockets() {
        return true;
    }

    @Override
    public void checkSettings(Settings settings) {
        TransportSettings.check(settings);
    }

    @Override
    public Transport open(TransportEnv env, TransportHandler handler) {
        return FramedTransport.open(env, handler, new HttpPipeFactory());
    }
}
