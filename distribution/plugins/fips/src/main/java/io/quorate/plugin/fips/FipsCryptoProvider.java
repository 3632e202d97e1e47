package io.quorate.plugin.fips;

import io.quorate.spi.crypto.CryptoProvider;

import org.bouncycastle.crypto.CryptoServicesRegistrar;
import org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider;
import org.bouncycastle.jsse.provider.BouncyCastleJsseProvider;

import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Replaces the JDK's cryptography with the Bouncy Castle FIPS module in approved mode. */
public final class FipsCryptoProvider implements CryptoProvider {
    /** A logger keeps its level only while it is reachable. */
    private static final Logger TLS_LOG = Logger.getLogger("org.bouncycastle.jsse");

    @Override
    public String name() {
        return "fips";
    }

    @Override
    public String description() {
        return "The Bouncy Castle FIPS module in approved mode";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public List<Provider> createProviders() throws GeneralSecurityException {
        // The mode is per thread; this property sets it for all of them.
        System.setProperty("org.bouncycastle.fips.approved_only", "true");
        Security.setProperty("ssl.KeyManagerFactory.algorithm", "PKIX");
        // It logs each connection, and warns when one ends. The server logs failed handshakes.
        if (!TLS_LOG.isLoggable(Level.FINE)) TLS_LOG.setLevel(Level.SEVERE);
        Provider module = new BouncyCastleFipsProvider("C:HYBRID;ENABLE{ALL};");
        if (!CryptoServicesRegistrar.isInApprovedOnlyMode()) {
            throw new GeneralSecurityException(
                    "the module is not in approved mode; remove the security property org.bouncycastle.fips.approved_only");
        }
        return List.of(module, new BouncyCastleJsseProvider(true, new SniIgnoringCryptoProvider()));
    }

    @Override
    public boolean isExclusive() {
        return true;
    }

    /** Two queues grow to 32 KiB with the first large record, and do not shrink. */
    @Override
    public int connectionBytes() {
        return 72 << 10;
    }
}
