package io.quorate.etcdctl.command.cluster;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberPromoteRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.command.kv.KvRequests;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.util.PeerUrls;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The {@code member} commands. */
public final class MemberCommands {
    private static final String LIST_DESCRIPTION =
            """
            When --write-out is set to simple, this command prints out comma-separated member lists for each endpoint.
            The items in the lists are ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.
            """;

    private MemberCommands() {}

    public static Command command() {
        return Command.parent(
                "member <subcommand>",
                "Membership related commands. Use `etcdctl member --help` to see subcommands",
                "Membership related commands",
                Command.leaf(
                        "add <memberName> [options]",
                        "Adds a member into the cluster",
                        MemberCommands::add,
                        Flag.string("peer-urls", "comma separated peer URLs for the new member."),
                        Flag.bool("learner", "indicates if the new member is raft learner")),
                Command.leaf(
                        "remove <memberID>",
                        "Removes a member from the cluster",
                        MemberCommands::remove),
                Command.leaf(
                        "update <memberID> [options]",
                        "Updates a member in the cluster",
                        MemberCommands::update,
                        Flag.string(
                                "peer-urls", "comma separated peer URLs for the updated member.")),
                Command.leaf(
                                "list",
                                "Lists all members in the cluster",
                                MemberCommands::list,
                                Flag.of(
                                        "consistency",
                                        FlagType.STRING,
                                        "l",
                                        "Linearizable(l) or Serializable(s)"))
                        .withDescription(LIST_DESCRIPTION),
                Command.leaf(
                                "promote <memberID>",
                                "Promotes a non-voting member in the cluster",
                                MemberCommands::promote)
                        .withDescription(
                                "Promotes a non-voting learner member to a voting one in the"
                                        + " cluster.\n"));
    }

    // ---- add

    private static void add(Invocation invocation) {
        if (invocation.arguments().isEmpty()) {
            throw ExitException.badArguments("member name not provided");
        }
        if (invocation.arguments().size() > 1) {
            throw ExitException.badArguments(tooManyArgumentsMessage(invocation.arguments()));
        }
        String name = invocation.arguments().getFirst();
        List<String> urls = requirePeerUrls(invocation);
        CommandContext context = CommandContext.create(invocation);
        PeerUrls.validate(urls);
        MemberAddRequest request =
                MemberAddRequest.newBuilder()
                        .addAllPeerURLs(urls.stream().map(Latin1Strings::decodeUtf8).toList())
                        .setIsLearner(invocation.flags().getBoolean("learner"))
                        .build();
        MemberAddResponse response = context.write(ClusterGrpc.getMemberAddMethod(), request);
        context.printer().memberAdd(response);
        if (context.printer().isSimple()) {
            printNewMemberEnvironment(
                    context.terminal(), name, invocation.flags().getString("peer-urls"), response);
        }
    }

    private static String tooManyArgumentsMessage(List<String> arguments) {
        StringBuilder message = new StringBuilder("too many arguments");
        for (String argument : arguments) {
            if (argument.toLowerCase(Locale.ROOT).startsWith("http")) {
                message.append(", did you mean --peer-urls=").append(argument);
            }
        }
        return message.toString();
    }

    private static List<String> requirePeerUrls(Invocation invocation) {
        String urls = invocation.flags().getString("peer-urls");
        if (urls.isEmpty()) throw ExitException.badArguments("member peer urls not provided");
        return List.of(urls.split(",", -1));
    }

    /** Prints the environment variables with which the new member must be started. */
    private static void printNewMemberEnvironment(
            Terminal terminal, String name, String peerUrls, MemberAddResponse response) {
        List<String> initialCluster = new ArrayList<>();
        for (Member member : response.getMembersList()) {
            boolean isNewMember = member.getID() == response.getMember().getID();
            for (String url : member.getPeerURLsList()) {
                initialCluster.add(
                        (isNewMember ? name : Latin1Strings.encodeUtf8(member.getName()))
                                + "="
                                + Latin1Strings.encodeUtf8(url));
            }
        }
        terminal.println("");
        terminal.println(Product.CURRENT.serverPrefix() + "_NAME=" + GoFormat.quote(name));
        terminal.println(
                Product.CURRENT.serverPrefix()
                        + "_INITIAL_CLUSTER="
                        + GoFormat.quote(String.join(",", initialCluster)));
        terminal.println(
                Product.CURRENT.serverPrefix()
                        + "_INITIAL_ADVERTISE_PEER_URLS="
                        + GoFormat.quote(peerUrls));
        terminal.println(Product.CURRENT.serverPrefix() + "_INITIAL_CLUSTER_STATE=\"existing\"");
    }

    // ---- remove, update, list, promote

    private static long parseMemberId(Invocation invocation) {
        invocation.requireArguments(1, "member ID is not provided");
        try {
            return GoFormat.parseUint(invocation.arguments().getFirst(), 16);
        } catch (InvalidValueException e) {
            throw ExitException.badArguments(
                    "bad member ID arg (" + e.getMessage() + "), expecting ID in Hex");
        }
    }

    private static void remove(Invocation invocation) {
        long id = parseMemberId(invocation);
        CommandContext context = CommandContext.create(invocation);
        MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
        context.printer()
                .memberRemove(id, context.write(ClusterGrpc.getMemberRemoveMethod(), request));
    }

    private static void update(Invocation invocation) {
        long id = parseMemberId(invocation);
        List<String> urls = requirePeerUrls(invocation);
        CommandContext context = CommandContext.create(invocation);
        PeerUrls.validate(urls);
        MemberUpdateRequest request =
                MemberUpdateRequest.newBuilder()
                        .setID(id)
                        .addAllPeerURLs(urls.stream().map(Latin1Strings::decodeUtf8).toList())
                        .build();
        context.printer()
                .memberUpdate(id, context.write(ClusterGrpc.getMemberUpdateMethod(), request));
    }

    private static void list(Invocation invocation) {
        MemberListRequest request =
                MemberListRequest.newBuilder()
                        .setLinearizable(!KvRequests.isSerializable(invocation.flags()))
                        .build();
        CommandContext context = CommandContext.create(invocation);
        context.printer().memberList(context.read(ClusterGrpc.getMemberListMethod(), request));
    }

    private static void promote(Invocation invocation) {
        long id = parseMemberId(invocation);
        CommandContext context = CommandContext.create(invocation);
        MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(id).build();
        context.printer()
                .memberPromote(id, context.write(ClusterGrpc.getMemberPromoteMethod(), request));
    }
}
