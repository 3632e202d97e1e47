package com.example.transport;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.common.TransportSettings;
import io.quorate.transport.common.framed.FramedTransport;

/**
 * A TCP peer transport that marks its packets with a DSCP value, so that a congested network
 * prioritizes them.
 */
public final class QosTransport implements TransportProvider {
    /** The plugin name that users pass on the command line. */
    static final String NAME = "qos";

    private static final int EXPEDITED_FORWARDING = 46;

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "TCP with DSCP-marked packets";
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
    public void checkSettings(Settings settings) {
        dscp(settings);
        TransportSettings.check(settings);
    }

    @Override
    public Transport open(TransportEnv env, TransportHandler handler) {
        Settings settings = env.settings();
        return FramedTransport.open(env, settings, handler, new QosPipeFactory(dscp(settings)));
    }

    private static int dscp(Settings settings) {
        return (int) settings.getLong("dscp", EXPEDITED_FORWARDING, 0, 63);
    }
}
