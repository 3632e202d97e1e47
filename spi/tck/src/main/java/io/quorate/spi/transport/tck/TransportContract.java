package io.quorate.spi.transport.tck;

import io.quorate.spi.transport.TransportProvider;

import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Timeout;

import java.util.Map;

/**
 * The TCK for {@link io.quorate.spi.transport.Transport}. A plugin's test class extends this class.
 * Peers connect over TCP on the loopback interface; override {@link #usesTcp()} for other kinds of
 * network.
 */
@Timeout(120)
@DisplayNameGeneration(DisplayNameGenerator.Standard.class)
public abstract class TransportContract
        implements MessageTests,
                ConnectionTests,
                HandshakeTests,
                TlsTests,
                LimitTests,
                SnapshotTests,
                ListenerTests {
    /**
     * Evaluated before the plugin runs: the JVM's first lookup selects the resolver through the
     * context class loader.
     */
    static final boolean RESOLVES_TEST_HOST = TestHostResolver.resolvesHost();

    /** Returns the plugin under test. */
    protected abstract TransportProvider provider();

    /**
     * Returns settings that make the transport time out after about two seconds. Longer timeouts
     * slow the tests down; much shorter ones disconnect members that are merely slow.
     */
    protected abstract Map<String, String> shortTimeoutSettings();

    /** Returns settings that limit the send queue of each peer to 1 MiB. */
    protected abstract Map<String, String> smallQueueSettings();

    /** Returns whether peers connect over TCP to the addresses in their URLs. */
    protected boolean usesTcp() {
        return true;
    }

    /**
     * Returns whether peers can have {@code https} URLs. A transport without TLS support must
     * reject them.
     */
    protected boolean supportsTls() {
        return true;
    }

    /**
     * Returns whether the transport detects, without TLS, corruption that the TCP checksum misses.
     * A transport that implements an existing protocol without checksums cannot, and must document
     * this limitation.
     */
    protected boolean hasChecksums() {
        return true;
    }

    /**
     * Returns whether the transport calls {@link
     * io.quorate.spi.transport.TransportHandler#onPeerDown}, which is optional.
     */
    protected boolean reportsPeerDown() {
        return false;
    }

    /**
     * Returns whether two members can exchange messages if only one can dial the other, as in etcd.
     * This is optional, but lets a restarted member take part while DNS caches hold its old
     * address.
     */
    protected boolean needsOnlyOneDialer() {
        return false;
    }
}
