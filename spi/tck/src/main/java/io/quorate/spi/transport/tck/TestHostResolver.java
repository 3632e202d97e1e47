package io.quorate.spi.transport.tck;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/**
 * Resolves one host name with an underscore to the loopback address, and passes all other lookups
 * to the resolver that the JVM would otherwise use. Public only for {@link ServiceLoader}.
 * Thread-safe.
 */
public final class TestHostResolver extends InetAddressResolverProvider {
    static final String HOST = "peer_1.localhost";

    /**
     * Returns whether {@link #HOST} resolves. A hosts file or another provider can take precedence.
     */
    static boolean resolvesHost() {
        try {
            return InetAddress.getByName(HOST).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    @Override
    public String name() {
        return "transport TCK";
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver delegate =
                ServiceLoader.load(InetAddressResolverProvider.class).stream()
                        .filter(provider -> provider.type() != TestHostResolver.class)
                        .findFirst()
                        .map(provider -> provider.get().get(configuration))
                        .orElseGet(configuration::builtinResolver);
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                if (host.equals(HOST)) return Stream.of(InetAddress.getLoopbackAddress());
                return delegate.lookupByName(host, policy);
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return delegate.lookupByAddress(address);
            }
        };
    }
}
