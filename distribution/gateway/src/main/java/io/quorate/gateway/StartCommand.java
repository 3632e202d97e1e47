package io.quorate.gateway;

import io.quorate.api.dns.DnsException;
import io.quorate.api.dns.Resolver;
import io.quorate.api.dns.Service;
import io.quorate.api.text.HostLookup;
import io.quorate.cli.Command;
import io.quorate.cli.Exit;
import io.quorate.cli.Flag;
import io.quorate.cli.FlagType;
import io.quorate.cli.FlagValues;
import io.quorate.cli.Invocation;
import io.quorate.cli.SystemdNotify;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** {@code gateway start} (GT-01 to GT-07): from flags to a gateway that runs. */
final class StartCommand {
    /** Where etcd's is never to retry, it does so after this time. */
    private static final Duration LONG_DELAY = Duration.ofMinutes(5);

    private final Invocation call;
    private final FlagValues flags;
    private final Diary diary;

    private StartCommand(Invocation call) {
        this.call = call;
        this.flags = call.flags();
        this.diary = new Diary(call.terminal());
    }

    static Command command() {
        return Command.leaf(
                "start",
                "start the gateway",
                call -> new StartCommand(call).run(),
                Flag.of("listen-addr", FlagType.STRING, "127.0.0.1:23790", "listen address"),
                Flag.text("discovery-srv", "DNS domain used to bootstrap initial cluster"),
                Flag.text("discovery-srv-name", "service name to query when using DNS discovery"),
                Flag.toggle("insecure-discovery", "accept insecure SRV records"),
                Flag.text(
                        "trusted-ca-file",
                        "path to the client server TLS CA file for verifying the discovered"
                                + " endpoints when discovery-srv is provided."),
                Flag.of(
                        "endpoints",
                        FlagType.STRINGS,
                        "127.0.0.1:2379",
                        "comma separated etcd cluster endpoints"),
                Flag.of(
                        "retry-delay",
                        FlagType.DURATION,
                        "1m0s",
                        "duration of delay before retrying failed endpoints"));
    }

    private void run() {
        List<String> words = new ArrayList<>(List.of("etcd"));
        words.addAll(call.commandLine());
        diary.tell("info", "Running: ", line -> line.with("args", words));
        List<Remote> remotes = remotes();
        InetSocketAddress listen = listen(remotes);
        Duration delay = flags.duration("retry-delay");
        if (delay.isNegative()) throw failure("--retry-delay must not be negative");
        try (Gateway gateway =
                Gateway.start(listen, remotes, delay.isZero() ? LONG_DELAY : delay, diary)) {
            notifySystemd();
            gateway.join();
        } catch (IOException e) {
            throw failure("listen tcp %s: %s".formatted(flags.text("listen-addr"), e.getMessage()));
        } catch (InterruptedException e) {
            throw Exit.silently(Exit.INTERRUPTED);
        }
    }

    private List<Remote> remotes() {
        String domain = flags.text("discovery-srv");
        if (!domain.isEmpty()) {
            List<Remote> found = discovered(domain);
            if (!found.isEmpty()) return found;
            if (!flags.given("endpoints")) {
                throw failure(
                        "no endpoints found: no SRV record of %s is secure; accept the others with --insecure-discovery, or name endpoints with --endpoints"
                                .formatted(domain));
            }
        }
        List<Remote> remotes = new ArrayList<>();
        for (String endpoint : flags.list("endpoints")) {
            try {
                remotes.add(Remote.parse(endpoint));
            } catch (IllegalArgumentException e) {
                throw failure(e.getMessage() + "; it must be host:port");
            }
        }
        if (remotes.isEmpty()) throw failure("no endpoints found");
        return remotes;
    }

    /** The endpoints that DNS names for a domain (GT-07). */
    private List<Remote> discovered(String domain) {
        List<Service> services;
        try {
            services =
                    Resolver.SYSTEM.services(
                            "etcd-client", flags.text("discovery-srv-name"), domain);
        } catch (DnsException e) {
            throw failure(e.getMessage());
        }
        diary.tell(
                "info",
                "discovered cluster from SRV",
                line -> line.with("srv-server", domain).with("endpoints", urls(services)));
        if (flags.on("insecure-discovery")) return services.stream().map(this::remote).toList();
        ServerCheck check = ServerCheck.of(flags.text("trusted-ca-file"), domain);
        List<Remote> secure = new ArrayList<>();
        for (Service service : services) {
            try {
                if (!service.secure()) throw new IOException("is insecure");
                check.run(remote(service));
                secure.add(remote(service));
            } catch (IOException e) {
                diary.tell(
                        "warn",
                        "failed to validate discovered endpoints",
                        line ->
                                line.with("srv-server", domain)
                                        .with("endpoints", urls(List.of(service)))
                                        .with("error", String.valueOf(e.getMessage())));
            }
        }
        return secure;
    }

    private Remote remote(Service service) {
        return new Remote(service.priority(), service.weight(), service.hostName(), service.port());
    }

    private static List<String> urls(List<Service> services) {
        return services.stream()
                .map(service -> service.scheme() + "://" + service.host() + ":" + service.port())
                .toList();
    }

    /** The address to listen on, which must be none of those that are forwarded to (GT-03). */
    private InetSocketAddress listen(List<Remote> remotes) {
        String address = flags.text("listen-addr");
        Remote listen;
        try {
            listen = Remote.parse(address);
        } catch (IllegalArgumentException e) {
            throw failure("failed to validate listen address: " + address);
        }
        Set<InetAddress> own = new HashSet<>();
        if (!listen.host().isEmpty()) {
            own.addAll(addresses("failed to resolve listen host: ", listen.host()));
        }
        for (Remote remote : remotes) {
            for (InetAddress at : addresses("failed to resolve endpoint host: ", remote.host())) {
                boolean loop = remote.port() == listen.port() && own.contains(at);
                if (!loop) continue;
                throw failure(
                        "SRV or endpoint (%s->%s:%d) should not resolve to the gateway listen addr (%s)"
                                .formatted(remote, at.getHostAddress(), remote.port(), address));
            }
        }
        return listen.host().isEmpty()
                ? new InetSocketAddress(listen.port())
                : listen.at(own.iterator().next());
    }

    private static List<InetAddress> addresses(String failure, String host) {
        try {
            return HostLookup.addresses(host);
        } catch (UnknownHostException e) {
            throw failure(failure + host);
        }
    }

    /** Tells systemd that connections are taken (PK-11). */
    private void notifySystemd() {
        diary.tell("info", "notifying init daemon", line -> line);
        String socket = call.environment().getOrDefault("NOTIFY_SOCKET", "");
        try {
            if (!socket.isEmpty()) SystemdNotify.ready(socket);
            diary.tell("info", "successfully notified init daemon", line -> line);
        } catch (IOException e) {
            diary.tell(
                    "error",
                    "failed to notify systemd for readiness",
                    line -> line.with("error", e.getMessage()));
        }
    }

    private static Exit failure(String message) {
        return new Exit(Exit.ERROR, message);
    }
}
