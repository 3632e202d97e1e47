package io.quorate.setup;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Product;
import io.quorate.api.common.TextFiles;
import io.quorate.api.proto.Member;
import io.quorate.api.tls.CertificateAuthority;
import io.quorate.cli.Action;
import io.quorate.cli.CliDialect;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.Program;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.server.ClusterAuthority;

import java.io.Console;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.SSLException;

/** The commands {@code etcd init}, {@code etcd join} and {@code etcd leave}. */
public final class SetupCommands {
    private static final Flag DIRECTORY =
            Flag.string(
                    "dir",
                    "keep all files in this directory, and install no service (default without root or systemd: ~/.etcd)");
    private static final Flag ADDRESS =
            Flag.string(
                    "address",
                    "the host name or IP address at which clients and other members reach this host");
    private static final Flag CLIENT_PORT =
            Flag.of(
                    "client-port",
                    FlagType.INT,
                    String.valueOf(HostAddress.CLIENT_PORT),
                    "the port for clients");
    private static final Flag PEER_PORT =
            Flag.of(
                    "peer-port",
                    FlagType.INT,
                    String.valueOf(HostAddress.PEER_PORT),
                    "the port for other members");
    private static final Duration SHORT_CA_LIFE = Duration.ofDays(5 * 365);
    private static final int MAX_PORT = 65535;
    private static final int MIN_TOKEN_LENGTH = 32;

    private final Optional<Path> home;
    private final Map<String, String> environment;
    private final Terminal terminal;

    /**
     * Creates the commands.
     *
     * @param home the installation directory
     */
    public SetupCommands(Optional<Path> home, Map<String, String> environment, Terminal terminal) {
        this.home = home;
        this.environment = environment;
        this.terminal = terminal;
    }

    /** Runs the command that the first argument names, and returns the exit code. */
    public int run(List<String> arguments) {
        Command root =
                Command.parent(
                        Product.CURRENT.server(),
                        "The etcd server",
                        "",
                        Command.leaf(
                                "init",
                                "Creates a secure cluster, with its first member on this host",
                                onHost(0, this::init),
                                ADDRESS,
                                CLIENT_PORT,
                                PEER_PORT,
                                DIRECTORY,
                                Flag.string(
                                        "ca-file",
                                        "the certificate of an existing CA, in place of a new one"),
                                Flag.string("ca-key-file", "the private key of that CA"),
                                Flag.string(
                                        "snapshot",
                                        "a snapshot file with the data of the new cluster")),
                        Command.leaf(
                                "join <member>",
                                "Adds this host to the cluster of a member, given as HOST or HOST:PEER_PORT",
                                onHost(1, this::join),
                                ADDRESS,
                                CLIENT_PORT,
                                PEER_PORT,
                                DIRECTORY,
                                Flag.string(
                                        "token-file",
                                        "the file with the token (default: read it from the standard input)")),
                        Command.leaf(
                                "leave",
                                "Removes this host from its cluster",
                                onHost(0, this::leave),
                                DIRECTORY));
        return new Program(
                        root, List.of(), "", new CliDialect(true, false, true), terminal, Map.of())
                .run(arguments.stream().map(Latin1Strings::encodeUtf8).toList());
    }

    private interface HostAction {
        void run(Invocation invocation, Host host) throws IOException, GeneralSecurityException;
    }

    private Action onHost(int argumentCount, HostAction action) {
        return invocation -> {
            String name = invocation.command().name();
            invocation.requireArguments(
                    argumentCount,
                    argumentCount == 0
                            ? name + " takes no arguments; see \"etcd " + name + " --help\""
                            : "give the address of one running member, as in \"etcd join 10.0.0.1\"");
            try (var host =
                    new Host(
                            home.orElseThrow(
                                    () -> new ConfigException("run this command with bin/etcd")),
                            path(invocation, "dir"),
                            environment)) {
                action.run(invocation, host);
            } catch (FileSystemException e) {
                throw failure(e.getFile() + ": " + FileErrors.reason(e));
            } catch (ConfigException | IOException | GeneralSecurityException e) {
                throw failure(String.valueOf(e.getMessage()));
            }
        };
    }

    private static ExitException failure(String message) {
        return new ExitException(ExitException.ERROR, Latin1Strings.encodeUtf8(message));
    }

    private void init(Invocation invocation, Host host)
            throws IOException, GeneralSecurityException {
        if (host.isComplete() && !host.hasData()) {
            throw new ConfigException(
                    "this host belongs to a cluster, but %s has no data; mount its volume, or run \"etcd join\" with another member. To start a new cluster, move %s away"
                            .formatted(host.dataDirectory(), host.directory()));
        }
        if (host.isJoining()) {
            throw new ConfigException(
                    "this host has begun to join a cluster; repeat \"etcd join\". To start a new cluster instead, move %s away"
                            .formatted(host.directory()));
        }
        Optional<Path> snapshot = path(invocation, "snapshot");
        if (snapshot.isPresent() && !host.isComplete() && !Files.isReadable(snapshot.get())) {
            throw new ConfigException("cannot read the snapshot " + snapshot.get());
        }
        if (host.isConfigured()) {
            requireSameAddress(invocation, host);
        } else {
            host.configure(
                    address(
                            invocation,
                            invocation.flags().isSet("address") ? "" : HostAddress.only()));
            // Only this command sets it. It gives each cluster another ID, and is no secret.
            host.set(INITIAL_CLUSTER_TOKEN, Founder.newSecret().substring(0, 16));
        }
        if (!host.isComplete()) host.requireFreePorts();
        String secret = host.readSecret().orElseGet(Founder::newSecret);
        boolean hadAuthority =
                invocation.flags().isSet("ca-file") || host.readAuthority().isPresent();
        CertificateAuthority authority = chooseAuthority(invocation, host);
        host.prepare(authority, secret);
        if (snapshot.isPresent() && !hadAuthority) {
            print(
                    "Warning: the cluster has a new CA, so earlier certificates do not work. To keep them, start over with --ca-file and --ca-key-file.%n");
        }
        if (authority.notAfter().isBefore(Instant.now().plus(SHORT_CA_LIFE))) {
            print(
                    "Warning: the CA expires at %s, and all certificates with it. Replace it on each host before then.%n",
                    authority.notAfter());
        }
        if (!host.isComplete()) Founder.found(host, snapshot);
        else if (snapshot.isPresent()) {
            print("This host already has its data, so the snapshot was not restored.");
        }
        host.commit();
        if (host.service().isPresent()) {
            awaitVoter(host);
            print("The member is running at %s.", host.clientUrl());
        } else {
            printStartCommand(host);
        }
        MemberUrl peer = host.peerUrl();
        print(
                "%nTo add a host to the cluster, run this command on it:%n%n  etcd join %s",
                EnvironmentFile.quote(
                        peer.port() == HostAddress.PEER_PORT ? peer.host() : peer.hostPort()));
        print("%nIt asks for this token, which gives full access to the cluster:%n%n  %s", secret);
        print("%nKeep a copy of %s apart from the backups of the data.", host.secretsDirectory());
        print("Administer the cluster with: %s", host.etcdctlCommand());
    }

    private static CertificateAuthority chooseAuthority(Invocation invocation, Host host)
            throws IOException, GeneralSecurityException {
        Optional<Path> certificate = path(invocation, "ca-file");
        Optional<Path> key = path(invocation, "ca-key-file");
        if (certificate.isPresent() != key.isPresent()) {
            throw new ConfigException("pass both --ca-file and --ca-key-file, or neither");
        }
        Optional<CertificateAuthority> stored = host.readAuthority();
        if (certificate.isEmpty()) {
            return stored.isPresent() ? stored.get() : CertificateAuthority.create(Instant.now());
        }
        CertificateAuthority given =
                CertificateAuthority.read(certificate.get(), key.orElseThrow());
        requireNotExpired(given);
        requireSameAuthority(host, given);
        return stored.orElse(given);
    }

    private static void requireNotExpired(CertificateAuthority authority) {
        if (authority.notAfter().isBefore(Instant.now())) {
            throw new ConfigException(
                    "the CA expired at %s; renew it, or correct this host's clock"
                            .formatted(authority.notAfter()));
        }
    }

    private static void requireSameAuthority(Host host, CertificateAuthority authority)
            throws IOException, GeneralSecurityException {
        if (host.readAuthority().filter(stored -> !stored.isSameAs(authority)).isPresent()) {
            throw new ConfigException(
                    "%s holds the CA of another cluster; take this host out of that cluster with \"etcd leave\", or stop its last member, and then move %s and %s away"
                            .formatted(
                                    host.secretsDirectory(),
                                    host.directory(),
                                    host.dataDirectory()));
        }
    }

    private void join(Invocation invocation, Host host)
            throws IOException, GeneralSecurityException {
        MemberUrl seed = parseMember(Latin1Strings.decodeUtf8(invocation.arguments().getFirst()));
        String secret = readToken(invocation, host);
        ClusterAuthority.Invitation invitation = fetchInvitation(seed, secret);
        requireSameAuthority(host, invitation.authority());
        requireNotExpired(invitation.authority());
        if (host.isConfigured()) requireSameAddress(invocation, host);
        else host.configure(address(invocation, HostAddress.facing(seed)));
        // Without its data, the service fails again and again. But it may also be starting.
        if (!host.hasData() && host.isComplete() && host.service().isPresent()) {
            host.service().get().stop();
        }
        boolean isNew = !host.hasData();
        // This also shows that no member is running at this host's URL.
        if (isNew) host.requireFreePorts();
        host.prepare(invitation.authority(), secret);
        try (var members = new Members(host, invitation.endpoints())) {
            Members.View view = isNew ? members.addAsLearner() : members.read();
            if (view.self().isEmpty()) {
                throw new ConfigException(
                        "%s holds the data of a member that is not in this cluster; move it away, and repeat this command"
                                .formatted(host.dataDirectory()));
            }
            if (isNew) host.set(INITIAL_CLUSTER, initialCluster(view, host));
            host.commit();
            if (host.service().isPresent()) {
                view = awaitVoter(host);
                print("The member is running at %s, and votes.", host.clientUrl());
            } else {
                printStartCommand(host);
                print("%nThe member votes once it has caught up.");
            }
            printSize(view);
        }
        print("Administer the cluster with: %s", host.etcdctlCommand());
    }

    /** Asks the member itself, because the list may show an earlier member with the same URL. */
    private static Members.View awaitVoter(Host host) throws IOException {
        try (var members = new Members(host, List.of(host.clientUrl().text()))) {
            return members.awaitVoter();
        }
    }

    private static String initialCluster(Members.View view, Host host) {
        List<String> entries = new ArrayList<>();
        for (Member member : view.all()) {
            String name =
                    view.self().equals(Optional.of(member))
                            ? host.variable(NAME)
                            : member.getName().isEmpty()
                                    ? Long.toHexString(member.getID())
                                    : member.getName();
            for (String url : member.getPeerURLsList()) entries.add(name + "=" + url);
        }
        return String.join(",", entries);
    }

    static MemberUrl parseMember(String text) {
        String address = text.replaceFirst("^https://", "").replaceFirst("/$", "");
        if (IpLiteral.parse(address).isPresent()) {
            return MemberUrl.of("https", address, HostAddress.PEER_PORT);
        }
        String withPort =
                address.matches(".*:\\d+") ? address : address + ":" + HostAddress.PEER_PORT;
        return MemberUrl.tryParse("https://" + withPort)
                .orElseThrow(() ->
                        new ConfigException(
                                "invalid member \"%s\"; give its host name or IP address, and its peer port unless that is %d"
                                        .formatted(text, HostAddress.PEER_PORT)));
    }

    private String readToken(Invocation invocation, Host host) throws IOException {
        Optional<Path> file = path(invocation, "token-file");
        Optional<String> stored =
                file.isPresent()
                        ? Optional.of(TextFiles.readSecret(file.get()))
                        : host.readSecret();
        String token = stored.isPresent() ? stored.get() : askForToken();
        if (token.length() < MIN_TOKEN_LENGTH) {
            throw new ConfigException(
                    "the token is missing or too short; \"etcd init\" prints it, also when it is repeated on a member's host");
        }
        return token;
    }

    private String askForToken() throws IOException {
        Console console = System.console();
        if (console == null) {
            return Latin1Strings.decodeUtf8(terminal.readTextLine().orElse("")).strip();
        }
        char[] typed = console.readPassword("Token: ");
        return typed == null ? "" : new String(typed).strip();
    }

    private static ClusterAuthority.Invitation fetchInvitation(MemberUrl seed, String secret)
            throws GeneralSecurityException {
        try {
            return ClusterAuthority.fetch(seed, secret.getBytes(UTF_8));
        } catch (SSLException e) {
            throw new ConfigException(
                    "%s does not have this token, or is not a member's peer port; check both. Nothing was changed"
                            .formatted(seed.hostPort()),
                    e);
        } catch (IOException e) {
            String reason = e instanceof UnknownHostException ? "no such host" : e.getMessage();
            throw new ConfigException(
                    "cannot join through %s: %s; check the address, the firewall, and that the member is running. Nothing was changed"
                            .formatted(seed.hostPort(), reason),
                    e);
        }
    }

    private void leave(Invocation invocation, Host host) throws IOException {
        if (!host.isComplete()) {
            throw new ConfigException(
                    "%s configures no member of a cluster; to remove another host, use \"etcdctl member remove\""
                            .formatted(host.configFile()));
        }
        // The member stops when it is removed, so the others must confirm that.
        List<String> others = new ArrayList<>();
        try (var members = new Members(host, host.administrator().readEndpoints())) {
            Members.View view = members.read();
            view.all().stream()
                    .filter(member ->
                            !member.getIsLearner() && !view.self().equals(Optional.of(member)))
                    .forEach(member -> others.addAll(member.getClientURLsList()));
        }
        if (others.isEmpty()) {
            throw new ConfigException("this is the cluster's last voting member; stop it instead");
        }
        host.administrator().writeEndpoints(others);
        try (var members = new Members(host, others)) {
            Members.View remaining = members.removeSelf();
            if (host.service().isPresent()) host.service().get().stop();
            print("This host is no longer a member.");
            printSize(remaining);
        }
        print(
                "It still has the data in %s, and full access through %s. Delete both.",
                host.dataDirectory(), host.directory());
    }

    private static HostAddress address(Invocation invocation, String defaultHost)
            throws IOException {
        FlagValues flags = invocation.flags();
        return HostAddress.of(
                flags.isSet("address")
                        ? Latin1Strings.decodeUtf8(flags.getString("address"))
                        : defaultHost,
                port(flags, "client-port"),
                port(flags, "peer-port"));
    }

    private static int port(FlagValues flags, String name) {
        long port = flags.getLong(name);
        if (port < 1 || port > MAX_PORT) {
            throw new ConfigException("--%s must be from 1 to %d".formatted(name, MAX_PORT));
        }
        return (int) port;
    }

    private static void requireSameAddress(Invocation invocation, Host host) throws IOException {
        FlagValues flags = invocation.flags();
        if ((flags.isSet("address")
                        && !address(invocation, "").host().equals(host.peerUrl().host()))
                || (flags.isSet("client-port")
                        && port(flags, "client-port") != host.clientUrl().port())
                || (flags.isSet("peer-port")
                        && port(flags, "peer-port") != host.peerUrl().port())) {
            throw new ConfigException(
                    "this host's member has the URLs %s and %s; omit the address and the ports, or see docs/operations/membership.md"
                            .formatted(host.clientUrl(), host.peerUrl()));
        }
    }

    private static Optional<Path> path(Invocation invocation, String flag) {
        return invocation.flags().isSet(flag)
                ? Optional.of(Path.of(Latin1Strings.decodeUtf8(invocation.flags().getString(flag))))
                : Optional.empty();
    }

    private void printStartCommand(Host host) {
        print(
                "The member is configured for %s. Start it with this command:%n%n  %s",
                host.clientUrl(), host.startCommand());
    }

    private void printSize(Members.View view) {
        int size = view.all().size();
        print(
                switch (size) {
                    case 1 ->
                            "The cluster has one member. It needs three to survive the loss of a host.";
                    case 2 ->
                            "The cluster has two members, and stops if either fails. Add a third.";
                    default -> "The cluster has " + size + " members.";
                });
        long learners = view.all().stream().filter(Member::getIsLearner).count();
        if (learners > 0) print("Members that do not vote yet: %d", learners);
    }

    private void print(String format, Object... arguments) {
        terminal.println(
                Latin1Strings.encodeUtf8(Product.CURRENT.rename(format).formatted(arguments)));
    }
}
