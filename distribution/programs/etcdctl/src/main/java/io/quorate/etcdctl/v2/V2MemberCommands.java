package io.quorate.etcdctl.v2;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.PeerUrls;
import io.quorate.etcdctl.v2.HttpExchange.V2Response;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.util.List;
import java.util.stream.Collectors;

/** The v2 {@code member} commands. */
final class V2MemberCommands {
    private static final int CREATED = 201;
    private static final int NO_CONTENT = 204;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int GONE = 410;

    private V2MemberCommands() {}

    static Command command() {
        return Command.parent(
                "member",
                "member add, remove and list subcommands",
                "",
                Command.leaf("list", "enumerate existing cluster members", V2MemberCommands::list),
                Command.leaf(
                        "add <name> <peerURL>",
                        "add a new member to the etcd cluster",
                        V2MemberCommands::add),
                Command.leaf(
                        "remove <memberID>",
                        "remove an existing member from the etcd cluster",
                        V2MemberCommands::remove),
                Command.leaf(
                        "update <memberID> <peerURLs>",
                        "update an existing member in the etcd cluster",
                        V2MemberCommands::update));
    }

    private static void list(Invocation invocation) {
        if (!invocation.arguments().isEmpty()) throw error("No arguments accepted");
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        List<V2Member> members = listMembers(context, client, "");
        String leaderId;
        try {
            leaderId = V2Member.getLeader(client, context.timeout()).id();
        } catch (V2Exception e) {
            throw error("Failed to get leader:  " + e.getMessage());
        }
        for (V2Member member : members) {
            invocation.terminal().println(formatMember(member, member.id().equals(leaderId)));
        }
    }

    private static String formatMember(V2Member member, boolean isLeader) {
        String peerUrls = "peerURLs=" + String.join(",", member.peerUrls());
        if (member.name().isEmpty()) return member.id() + "[unstarted]: " + peerUrls;
        return "%s: name=%s %s clientURLs=%s isLeader=%s"
                .formatted(
                        member.id(),
                        member.name(),
                        peerUrls,
                        String.join(",", member.clientUrls()),
                        isLeader);
    }

    private static List<V2Member> listMembers(
            V2Context context, V2Client client, String errorPrefix) {
        try {
            return V2Member.list(client, context.timeout());
        } catch (V2Exception e) {
            throw error(errorPrefix + e.getMessage());
        }
    }

    private static void add(Invocation invocation) {
        if (invocation.arguments().size() != 2) {
            throw error("Provide a name and a single member peerURL");
        }
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        String name = invocation.arguments().getFirst();
        V2Response response =
                send(
                        context,
                        client,
                        V2Request.json(
                                "POST",
                                V2Member.MEMBERS_PATH,
                                peerUrlsJson(List.of(invocation.arguments().get(1)))),
                        CREATED,
                        CONFLICT);
        String id;
        try {
            if (response.status() == CONFLICT) throw V2AuthCommands.parseError(response);
            id = V2Client.parseBody(response, V2Member::read).id();
        } catch (V2Exception e) {
            throw V2Context.toExitException(e);
        }
        invocation
                .terminal()
                .println("Added member named " + name + " with ID " + id + " to cluster");
        printStartupVariables(name, id, listMembers(context, client, ""), invocation.terminal());
    }

    private static void printStartupVariables(
            String name, String id, List<V2Member> members, Terminal terminal) {
        String initialCluster =
                members.stream()
                        .flatMap(member ->
                                member.peerUrls().stream()
                                        .map(url ->
                                                (member.id().equals(id) ? name : member.name())
                                                        + "="
                                                        + url))
                        .collect(Collectors.joining(","));
        terminal.println("");
        terminal.println(Product.CURRENT.serverPrefix() + "_NAME=" + GoFormat.quote(name));
        terminal.println(
                Product.CURRENT.serverPrefix()
                        + "_INITIAL_CLUSTER="
                        + GoFormat.quote(initialCluster));
        terminal.println(Product.CURRENT.serverPrefix() + "_INITIAL_CLUSTER_STATE=\"existing\"");
    }

    private static void remove(Invocation invocation) {
        if (invocation.arguments().size() != 1) throw error("Provide a single member ID");
        String id = invocation.arguments().getFirst();
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        List<V2Member> members =
                listMembers(context, client, "Error while verifying ID against known members: ");
        for (V2Member member : members) {
            if (!member.name().equals(id)) continue;
            invocation
                    .terminal()
                    .printlnErr(
                            "Found a member named "
                                    + id
                                    + "; if this is correct, please use its ID, eg:\n"
                                    + "\tetcdctl member remove "
                                    + member.id()
                                    + "\n");
        }
        if (members.stream().noneMatch(member -> member.id().equals(id))) {
            throw error("Couldn't find a member in the cluster with an ID of " + id + ".");
        }
        send(
                context,
                client,
                V2Request.withoutBody(
                        "DELETE", V2Request.escapePath(V2Member.MEMBERS_PATH + "/" + id)),
                NO_CONTENT,
                GONE);
        invocation.terminal().println("Removed member " + id + " from cluster");
    }

    private static void update(Invocation invocation) {
        if (invocation.arguments().size() != 2) {
            throw error(
                    "Provide an ID and a list of comma separated peerURL (0xabcd"
                            + " http://example.com,http://example1.com)");
        }
        String id = invocation.arguments().getFirst();
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        List<String> urls = List.of(invocation.arguments().get(1).split(",", -1));
        String path = V2Request.escapePath(V2Member.MEMBERS_PATH + "/" + id);
        V2Response response =
                send(
                        context,
                        client,
                        V2Request.json("PUT", path, peerUrlsJson(urls)),
                        NO_CONTENT,
                        NOT_FOUND,
                        CONFLICT);
        if (response.status() != NO_CONTENT) {
            throw V2Context.toExitException(V2AuthCommands.parseError(response));
        }
        invocation.terminal().println("Updated member with ID " + id + " in cluster");
    }

    private static String peerUrlsJson(List<String> peerUrls) {
        PeerUrls.validate(peerUrls);
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("peerURLs").beginArray();
        peerUrls.stream()
                .map(String::strip)
                .sorted()
                .map(Latin1Strings::decodeUtf8)
                .forEach(json::value);
        return json.endArray().endObject().toString();
    }

    private static V2Response send(
            V2Context context, V2Client client, V2Request request, Integer... expectedStatuses) {
        try {
            V2Response response = client.send(request, context.timeout());
            if (List.of(expectedStatuses).contains(response.status())) return response;
            throw new V2Exception(Stage.RECEIVED, "unexpected status code " + response.status());
        } catch (V2Exception e) {
            throw V2Context.toExitException(e);
        }
    }

    private static ExitException error(String message) {
        return new ExitException(V2Context.ERROR, message);
    }
}
