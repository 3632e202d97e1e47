package io.quorate.e2e.javaclient;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives one host name three loopback addresses in the test JVM, and leaves all other names to the
 * JDK. Public only for {@link java.util.ServiceLoader}.
 */
public final class ClusterHostResolver extends InetAddressResolverProvider {
    static final String HOST = "members.quorate.test";
    static final List<InetAddress> ADDRESSES =
            Stream.of("127.0.0.1", "127.0.0.2", "127.0.0.3").map(InetAddress::ofLiteral).toList();

    @Override
    public String name() {
        return HOST;
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver builtin = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                return host.equals(HOST) ? ADDRESSES.stream() : builtin.lookupByName(host, policy);
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return builtin.lookupByAddress(address);
            }
        };
    }
}
