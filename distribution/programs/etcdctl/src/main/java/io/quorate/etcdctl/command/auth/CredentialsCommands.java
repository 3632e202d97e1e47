package io.quorate.etcdctl.command.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleListRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.auth.UserAddOptions;
import io.quorate.api.tls.CertificateAuthority;
import io.quorate.api.tls.CredentialsDirectory;
import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The {@code credentials} commands, which give an application a user, a role and a certificate.
 *
 * <p>A certificate names only its user. The user therefore outlives the role, which keeps its name
 * from being given out again while an old certificate exists.
 */
public final class CredentialsCommands {
    /** A common name has at most 64 characters (RFC 5280, appendix A). */
    private static final Pattern NAME = Pattern.compile("\\w[\\w.@-]{0,63}");

    private CredentialsCommands() {}

    public static Command command() {
        return Command.parent(
                "credentials <subcommand>",
                "Gives an application access, or takes it away",
                "Gives an application access to a cluster that \"etcd init\" has created, or takes it away",
                Command.leaf(
                        "create <name> --prefix <prefix> --into <directory>",
                        "Creates a user, a role for a prefix, and a directory with the user's certificate",
                        CredentialsCommands::create,
                        Flag.string("prefix", "the keys that the application may read and write"),
                        Flag.string("into", "the directory to write (default: the name)"),
                        Flag.of(
                                "valid-for",
                                FlagType.DURATION,
                                "43800h",
                                "how long the certificate is valid")),
                Command.leaf(
                        "delete <name>",
                        "Takes all access away from the user",
                        CredentialsCommands::delete));
    }

    private static String requireName(Invocation invocation) {
        String name =
                invocation.requireArgument(
                        "credentials command requires the application's name as its argument");
        if (name.equals("root") || !NAME.matcher(name).matches()) {
            throw ExitException.badArguments(
                    "invalid name \""
                            + name
                            + "\"; use up to 64 letters, digits and the characters _.@-, but not root");
        }
        return name;
    }

    private static void create(Invocation invocation) {
        String name = requireName(invocation);
        String prefix = invocation.flags().getString("prefix");
        if (prefix.isEmpty()) {
            throw ExitException.badArguments("--prefix is required, as in --prefix " + name + "/");
        }
        Duration validity = invocation.flags().getDuration("valid-for");
        if (!validity.isPositive()) {
            throw ExitException.badArguments("--valid-for must be positive, as in 8760h");
        }
        String into = invocation.flags().getString("into");
        var target =
                new CredentialsDirectory(
                        Path.of(Latin1Strings.decodeUtf8(into.isEmpty() ? name : into)));
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connect()) {
            CertificateAuthority authority = readAuthority(context);
            requireUnusedByOthers(target, name, authority);
            grant(client, name, prefix);
            var members =
                    client.read(
                            ClusterGrpc.getMemberListMethod(),
                            MemberListRequest.newBuilder().setLinearizable(true).build());
            List<String> endpoints =
                    members.getMembersList().stream()
                            .filter(member -> !member.getIsLearner())
                            .flatMap(member -> member.getClientURLsList().stream())
                            .sorted()
                            .toList();
            target.write(authority, name, endpoints, Instant.now().plus(validity));
            Instant expiry =
                    Pem.certificates(target.certificateFile()).getFirst().getNotAfter().toInstant();
            context.terminal()
                    .println(
                            "User %s can read and write the keys with the prefix %s"
                                    .formatted(name, prefix));
            context.terminal()
                    .println(
                            Latin1Strings.encodeUtf8(
                                    "Its credentials are in %s, and expire at %s"
                                            .formatted(target.path(), expiry)));
        } catch (IOException | GeneralSecurityException e) {
            String reason =
                    e instanceof IOException failure ? FileErrors.reason(failure) : e.getMessage();
            throw failure(
                    "cannot create the credentials in %s: %s".formatted(target.path(), reason));
        }
    }

    private static CertificateAuthority readAuthority(CommandContext context)
            throws IOException, GeneralSecurityException {
        String directory = Latin1Strings.decodeUtf8(context.flags().getString("credentials"));
        var administrator = new CredentialsDirectory(Path.of(directory));
        if (directory.isEmpty() || !Files.isReadable(administrator.caKeyFile())) {
            throw failure(
                    "the key of the cluster's CA is not available; run this command on a member's host, as the user who ran \"etcd init\" or \"etcd join\", and without --endpoints");
        }
        return CertificateAuthority.read(administrator.caFile(), administrator.caKeyFile());
    }

    /** Accepts only a directory that has none of the files, or those of the same user. */
    private static void requireUnusedByOthers(
            CredentialsDirectory target, String name, CertificateAuthority authority)
            throws IOException, GeneralSecurityException {
        boolean hasOtherCa =
                Files.exists(target.caFile())
                        && Pem.certificates(target.caFile()).stream()
                                .noneMatch(authority::isCertificateOf);
        boolean hasOtherUser =
                Files.exists(target.certificateFile())
                        && !CommonName.of(Pem.certificates(target.certificateFile()).getFirst())
                                .equals(Optional.of(name));
        boolean hasOtherKey = Files.exists(target.keyFile()) && Files.notExists(target.caFile());
        if (hasOtherCa || hasOtherUser || hasOtherKey) {
            throw failure(
                    target.path()
                            + " holds other credentials; choose another directory with --into");
        }
    }

    /** Creates the role before the user, so that an interrupted run differs from a deletion. */
    private static void grant(EtcdctlClient client, String name, String prefix) {
        ByteString key = ByteString.copyFrom(prefix, ISO_8859_1);
        var permission =
                Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(key)
                        .setRangeEnd(Keys.prefixEnd(key))
                        .build();
        boolean hasUser = hasUser(client, name);
        boolean hasRole = hasRole(client, name);
        if (hasUser && !hasRole) {
            throw failure(
                    "the user %s exists without its role, and its old certificates would work again; choose another name, such as %1$s-2"
                            .formatted(name));
        }
        if (hasUser && rolesOf(client, name).stream().anyMatch(role -> !role.equals(name))) {
            throw failure("the user %s has other roles; choose another name".formatted(name));
        }
        if (!hasRole) {
            client.write(
                    AuthGrpc.getRoleAddMethod(),
                    AuthRoleAddRequest.newBuilder().setName(name).build());
        }
        List<Permission> granted =
                client.read(
                                AuthGrpc.getRoleGetMethod(),
                                AuthRoleGetRequest.newBuilder().setRole(name).build())
                        .getPermList();
        if (granted.isEmpty()) {
            client.write(
                    AuthGrpc.getRoleGrantPermissionMethod(),
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(name)
                            .setPerm(permission)
                            .build());
        } else if (!granted.contains(permission)) {
            throw failure(
                    "the role %s has other permissions; use its prefix, or change them with \"etcdctl role grant-permission\""
                            .formatted(name));
        }
        if (!hasUser) {
            client.write(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder()
                            .setName(name)
                            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                            .build());
        }
        if (rolesOf(client, name).isEmpty()) {
            client.write(
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
        }
    }

    private static void delete(Invocation invocation) {
        String name = requireName(invocation);
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connect()) {
            if (!hasUser(client, name)) {
                throw failure("there is no user %s; see \"etcdctl user list\"".formatted(name));
            }
            // First, so that an interrupted run never leaves a name that "create" would accept.
            if (hasRole(client, name)) {
                client.write(
                        AuthGrpc.getRoleDeleteMethod(),
                        AuthRoleDeleteRequest.newBuilder().setRole(name).build());
            }
            for (String role : rolesOf(client, name)) {
                client.write(
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(role).build());
            }
        }
        context.terminal().println("User " + name + " can no longer read or write any key");
    }

    private static boolean hasUser(EtcdctlClient client, String name) {
        return client.read(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                .getUsersList()
                .contains(name);
    }

    private static boolean hasRole(EtcdctlClient client, String name) {
        return client.read(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                .getRolesList()
                .contains(name);
    }

    private static List<String> rolesOf(EtcdctlClient client, String name) {
        return client.read(
                        AuthGrpc.getUserGetMethod(),
                        AuthUserGetRequest.newBuilder().setName(name).build())
                .getRolesList();
    }

    private static ExitException failure(String message) {
        return new ExitException(ExitException.ERROR, Latin1Strings.encodeUtf8(message));
    }
}
