package io.quorate.gateway;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.HostLookup;
import io.quorate.api.common.Product;
import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.DnsResolver;
import io.quorate.api.dns.SrvRecord;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.system.SystemdNotify;
import io.quorate.cli.terminal.ExitException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The {@code gateway start} command: validates the flags and runs the gateway. */
final class StartCommand {
    /**
     * Used for {@code --retry-delay=0}, for which etcd's gateway also retries after five minutes.
     */
    private static final Duration DEFAULT_RETRY_DELAY = Duration.ofMinutes(5);

    private static final int CLIENT_PORT = Product.CURRENT.clientPort();

    private final Invocation invocation;
    private final FlagValues flags;
    private final GatewayLog log;

    private StartCommand(Invocation invocation) {
        this.invocation = invocation;
        this.flags = invocation.flags();
        this.log = new GatewayLog(invocation.terminal());
    }

    static Command command() {
        return Command.leaf(
                "start",
                "start the gateway",
                invocation -> new StartCommand(invocation).run(),
                Flag.of("listen-addr", FlagType.STRING, "127.0.0.1:23790", "listen address"),
                Flag.string("discovery-srv", "DNS domain used to bootstrap initial cluster"),
                Flag.string("discovery-srv-name", "service name to query when using DNS discovery"),
                Flag.bool("insecure-discovery", "accept insecure SRV records"),
                Flag.string(
                        "trusted-ca-file",
                        "path to the client server TLS CA file for verifying the discovered"
                                + " endpoints when discovery-srv is provided."),
                Flag.of(
                        "endpoints",
                        FlagType.STRINGS,
                        "127.0.0.1:" + CLIENT_PORT,
                        "comma separated etcd cluster endpoints"),
                Flag.of(
                        "retry-delay",
                        FlagType.DURATION,
                        "1m0s",
                        "duration of delay before retrying failed endpoints"));
    }

    private void run() {
        List<String> args = new ArrayList<>(List.of("etcd"));
        args.addAll(invocation.commandLine());
        log.log("info", "Running: ", line -> line.with("args", args));
        List<MemberEndpoint> endpoints = endpoints();
        InetSocketAddress socketAddress = resolveListenAddress(endpoints);
        Duration retryDelay = flags.getDuration("retry-delay");
        if (retryDelay.isNegative()) throw exitError("--retry-delay must not be negative");
        try (Gateway gateway =
                Gateway.start(
                        socketAddress,
                        endpoints,
                        retryDelay.isZero() ? DEFAULT_RETRY_DELAY : retryDelay,
                        log)) {
            notifySystemd();
            gateway.join();
        } catch (IOException e) {
            throw exitError(
                    "listen tcp %s: %s".formatted(flags.getString("listen-addr"), e.getMessage()));
        } catch (InterruptedException e) {
            throw ExitException.silently(ExitException.INTERRUPTED);
        }
    }

    private List<MemberEndpoint> endpoints() {
        String domain = flags.getString("discovery-srv");
        if (!domain.isEmpty()) {
            List<MemberEndpoint> discoveredEndpoints = discoverEndpoints(domain);
            if (!discoveredEndpoints.isEmpty()) return discoveredEndpoints;
            if (!flags.isSet("endpoints")) {
                throw exitError(
                        "no endpoints found: %s has no secure SRV records; use --insecure-discovery to accept insecure ones, or set --endpoints"
                                .formatted(domain));
            }
        }
        List<MemberEndpoint> endpoints = new ArrayList<>();
        for (String endpoint : flags.getList("endpoints")) {
            try {
                endpoints.add(MemberEndpoint.parse(GoUrl.withDefaultPort(endpoint, CLIENT_PORT)));
            } catch (IllegalArgumentException e) {
                throw exitError(e.getMessage() + "; it must be host or host:port");
            }
        }
        if (endpoints.isEmpty()) throw exitError("no endpoints found");
        return endpoints;
    }

    /**
     * Discovers endpoints from the domain's SRV records, and validates them unless {@code
     * --insecure-discovery} is set.
     */
    private List<MemberEndpoint> discoverEndpoints(String domain) {
        List<SrvRecord> srvRecords;
        try {
            srvRecords =
                    DnsResolver.SYSTEM.lookupServices(
                            "etcd-client", flags.getString("discovery-srv-name"), domain);
        } catch (DnsException e) {
            throw exitError(String.valueOf(e.getMessage()));
        }
        log.log(
                "info",
                "discovered cluster from SRV",
                line -> line.with("srv-server", domain).with("endpoints", urls(srvRecords)));
        if (flags.getBoolean("insecure-discovery")) {
            return srvRecords.stream().map(this::toEndpoint).toList();
        }
        EndpointValidator validator =
                EndpointValidator.of(flags.getString("trusted-ca-file"), domain);
        List<MemberEndpoint> validEndpoints = new ArrayList<>();
        for (SrvRecord srvRecord : srvRecords) {
            try {
                if (!srvRecord.secure()) throw new IOException("is insecure");
                validator.validate(toEndpoint(srvRecord));
                validEndpoints.add(toEndpoint(srvRecord));
            } catch (IOException e) {
                log.log(
                        "warn",
                        "failed to validate discovered endpoints",
                        line ->
                                line.with("srv-server", domain)
                                        .with("endpoints", urls(List.of(srvRecord)))
                                        .with("error", String.valueOf(e.getMessage())));
            }
        }
        return validEndpoints;
    }

    private MemberEndpoint toEndpoint(SrvRecord srvRecord) {
        return new MemberEndpoint(
                srvRecord.priority(), srvRecord.weight(), srvRecord.hostName(), srvRecord.port());
    }

    private static List<String> urls(List<SrvRecord> srvRecords) {
        return srvRecords.stream()
                .map(srvRecord ->
                        srvRecord.scheme() + "://" + srvRecord.host() + ":" + srvRecord.port())
                .toList();
    }

    /**
     * Resolves the listen address, and rejects endpoints that would forward the gateway to itself.
     */
    private InetSocketAddress resolveListenAddress(List<MemberEndpoint> endpoints) {
        String address = flags.getString("listen-addr");
        MemberEndpoint listenEndpoint;
        try {
            listenEndpoint = MemberEndpoint.parse(address);
        } catch (IllegalArgumentException e) {
            throw exitError("failed to validate listen address: " + address);
        }
        Set<InetAddress> listenAddresses = new HashSet<>();
        if (!listenEndpoint.host().isEmpty()) {
            listenAddresses.addAll(
                    resolve("failed to resolve listen host: ", listenEndpoint.host()));
        }
        for (MemberEndpoint endpoint : endpoints) {
            for (InetAddress resolvedAddress :
                    resolve("failed to resolve endpoint host: ", endpoint.host())) {
                boolean isSelfLoop =
                        endpoint.port() == listenEndpoint.port()
                                && listenAddresses.contains(resolvedAddress);
                if (!isSelfLoop) continue;
                throw exitError(
                        "SRV or endpoint (%s->%s:%d) should not resolve to the gateway listen addr (%s)"
                                .formatted(
                                        endpoint,
                                        resolvedAddress.getHostAddress(),
                                        endpoint.port(),
                                        address));
            }
        }
        return listenEndpoint.host().isEmpty()
                ? new InetSocketAddress(listenEndpoint.port())
                : listenEndpoint.socketAddress(listenAddresses.iterator().next());
    }

    private static List<InetAddress> resolve(String errorPrefix, String host) {
        try {
            return HostLookup.addresses(host);
        } catch (UnknownHostException e) {
            throw exitError(errorPrefix + host);
        }
    }

    /** Notifies systemd that the gateway accepts connections. */
    private void notifySystemd() {
        log.log("info", "notifying init daemon", line -> line);
        String socket = invocation.environment().getOrDefault("NOTIFY_SOCKET", "");
        try {
            if (!socket.isEmpty()) SystemdNotify.notifyReady(socket);
            log.log("info", "successfully notified init daemon", line -> line);
        } catch (IOException e) {
            log.log(
                    "error",
                    "failed to notify systemd for readiness",
                    line -> line.with("error", String.valueOf(e.getMessage())));
        }
    }

    private static ExitException exitError(String message) {
        return new ExitException(ExitException.ERROR, message);
    }
}
