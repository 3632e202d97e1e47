package io.quorate.e2e.cluster;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;
import io.quorate.e2e.framework.NamespaceNetwork;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The DNS server of a {@link NamespaceNetwork}, with the records of etcd's clustering guide. It
 * rotates the order of records in each response. {@code infra1} has two addresses, and {@code
 * infra2} has none until a line arrives on standard input.
 */
final class ExampleDnsServer {
    private ExampleDnsServer() {}

    /** Returns the command that starts this server. */
    static String command() throws URISyntaxException {
        return "%s/bin/java -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp %s:%s %s"
                .formatted(
                        System.getProperty("java.home"),
                        codeLocation(ExampleDnsServer.class),
                        codeLocation(FakeNameServer.class),
                        ExampleDnsServer.class.getName());
    }

    private static Path codeLocation(Class<?> type) throws URISyntaxException {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    static void main() throws IOException {
        try (var dns =
                new FakeNameServer(
                        new InetSocketAddress(NamespaceNetwork.NAME_SERVER, 53), Map.of())) {
            dns.rotateRecords()
                    .serve("_etcd-server._tcp.example.com", srvRecords(2380))
                    .serve("_etcd-client._tcp.example.com", srvRecords(2379))
                    .addHost("infra0.example.com", "10.0.1.10")
                    .addHost("infra1.example.com", "10.0.1.11", "10.0.1.111");
            System.out.println("ready");
            while (System.in.read() >= 0) dns.addHost("infra2.example.com", "10.0.1.12");
        }
    }

    private static Service[] srvRecords(int port) {
        return IntStream.range(0, 3)
                .mapToObj(i -> new Service(0, 0, port, "infra" + i + ".example.com"))
                .toArray(Service[]::new);
    }
}
