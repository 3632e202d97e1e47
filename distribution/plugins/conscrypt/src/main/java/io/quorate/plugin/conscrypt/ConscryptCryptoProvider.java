package io.quorate.plugin.conscrypt;

import io.quorate.spi.crypto.CryptoProvider;

import org.conscrypt.Conscrypt;

import java.security.GeneralSecurityException;
import java.security.Provider;
import java.util.List;
import java.util.regex.Pattern;

/** Performs TLS, and RSA and ECDSA signatures, with Conscrypt. */
public final class ConscryptCryptoProvider implements CryptoProvider {
    /**
     * The entries of the provider that handshakes need. The JDK keeps the rest: its certificate
     * parser is the one that is tested against Go's, and each digest or cipher of Conscrypt holds
     * native memory until it is finalized.
     */
    private static final Pattern USED_ENTRIES =
            Pattern.compile(
                    "(Provider|SSLContext)\\..*|KeyFactory\\.(RSA|EC)|Signature\\.SHA\\d{3}with(RSA|ECDSA)( .*)?");

    @Override
    public String name() {
        return "conscrypt";
    }

    @Override
    public String description() {
        return "TLS with BoringSSL, for faster handshakes and post-quantum key exchange";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public List<Provider> createProviders() throws GeneralSecurityException {
        try {
            Conscrypt.checkAvailability();
        } catch (UnsatisfiedLinkError e) {
            throw new GeneralSecurityException(
                    "its native library needs glibc, libstdc++, and a directory that is writable and not mounted noexec; select one with -Dorg.conscrypt.native.workdir=DIR in QUORATE_JAVA_OPTS",
                    e);
        }
        Conscrypt.setDefaultBufferAllocator(new RecordBufferPool());
        Provider provider = Conscrypt.newProvider();
        for (String entry : provider.stringPropertyNames()) {
            if (!USED_ENTRIES.matcher(entry).matches()) provider.remove(entry);
        }
        provider.put("TrustManagerFactory.PKIX", JdkTrustManagerFactory.class.getName());
        return List.of(provider);
    }

    /** BoringSSL has a buffer of 17 KiB for each direction, and the state of the connection. */
    @Override
    public int connectionBytes() {
        return 40 << 10;
    }
}
