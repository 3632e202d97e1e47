package io.quorate.etcdctl.command.cluster;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.support.ArchiveRequest;
import io.quorate.api.proto.support.SupportGrpc;
import io.quorate.api.proto.support.VersionRequest;
import io.quorate.api.proto.support.VersionResponse;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.SupportArchiveFile;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Table;
import io.quorate.etcdctl.command.utility.DataDirCommand;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The commands {@code support-archive} and {@code endpoint version}. */
public final class SupportCommands {
    /** The member waits up to 15 seconds for the others. */
    private static final Duration ARCHIVE_TIMEOUT = Duration.ofSeconds(40);

    private static final List<String> VERSION_COLUMNS =
            List.of("endpoint", "product", "version", "release");

    private static final String DESCRIPTION =
            """
            Writes one ZIP file with the versions, settings, health, metrics, recent log lines, threads and disk state of all members, and prints what is wrong.
            The file has no keys, values or secrets. The command needs the root role, but no quorum.

            For a member that does not respond, run it on that member's host with --data-dir.\
            """;

    private SupportCommands() {}

    /** Returns the {@code support-archive} command. */
    public static Command archive() {
        return Command.leaf(
                        SupportArchiveFile.USE,
                        "Writes an archive with which others can diagnose the cluster",
                        SupportCommands::writeArchive,
                        Flag.string("data-dir", "read this data directory, and do not connect"),
                        Flag.string("wal-dir", "with --data-dir: the member's WAL directory"),
                        Flag.string("log-file", "with --data-dir: the member's log in JSON format"))
                .withDescription(DESCRIPTION);
    }

    private static void writeArchive(Invocation invocation) {
        var file = new SupportArchiveFile(invocation);
        if (List.of("data-dir", "wal-dir", "log-file").stream()
                .anyMatch(invocation.flags()::isSet)) {
            DataDirCommand.delegateWithArguments(invocation, "support-archive");
            return;
        }
        CommandContext context = CommandContext.create(invocation);
        var request = ArchiveRequest.newBuilder();
        context.config()
                .credentials()
                .ifPresent(login -> request.setUser(login.user()).setPassword(login.password()));
        Duration timeout =
                context.flags().isSet("command-timeout") ? context.timeout() : ARCHIVE_TIMEOUT;
        String failure = "";
        for (String endpoint : context.endpoints()) {
            try (EtcdctlClient client = context.connectWithoutLogin(endpoint, timeout)) {
                file.write(
                        client.read(SupportGrpc.getArchiveMethod(), request.build())
                                .getZip()
                                .toByteArray());
                return;
            } catch (RpcException e) {
                failure =
                        e.isUnimplemented()
                                ? endpoint + " is a proxy, or runs etcd or an earlier release"
                                : e.getMessage();
            }
        }
        throw new ExitException(
                ExitException.ERROR,
                failure
                        + "; this command needs the root role. If no member responds, run it on a member's host with --data-dir");
    }

    /** Returns the {@code version} subcommand of {@code endpoint}. */
    static Command version() {
        return Command.leaf(
                "version",
                "Prints the product and the version of each endpoint in --endpoints",
                SupportCommands::printVersions);
    }

    private static void printVersions(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        List<List<String>> rows = new ArrayList<>();
        boolean failed = false;
        for (String endpoint : EndpointCommands.targetEndpoints(context, false)) {
            try (EtcdctlClient client = context.connectToMember(endpoint)) {
                VersionResponse version = versionOf(client);
                rows.add(
                        List.of(
                                endpoint,
                                Latin1Strings.encodeUtf8(version.getProduct()),
                                Latin1Strings.encodeUtf8(version.getVersion()),
                                Latin1Strings.encodeUtf8(version.getRelease())));
            } catch (RpcException e) {
                failed = true;
                context.terminal()
                        .printlnErr(
                                "Failed to get the version of endpoint "
                                        + endpoint
                                        + " ("
                                        + e.getMessage()
                                        + ")");
            }
        }
        print(rows, context);
        if (failed) throw ExitException.silently(ExitException.ERROR);
    }

    private static VersionResponse versionOf(EtcdctlClient client) {
        try {
            return client.read(SupportGrpc.getVersionMethod(), VersionRequest.getDefaultInstance());
        } catch (RpcException e) {
            if (!e.isUnimplemented()) throw e;
            return VersionResponse.newBuilder()
                    .setProduct("etcd or an earlier release")
                    .setVersion(EndpointCommands.status(client).getVersion())
                    .build();
        }
    }

    private static void print(List<List<String>> rows, CommandContext context) {
        switch (context.flags().getString("write-out")) {
            case "simple" ->
                    rows.forEach(row -> context.terminal().println(String.join(", ", row)));
            case "table" -> context.terminal().print(new Table(VERSION_COLUMNS, rows).render());
            case "json" -> {
                JsonWriter json = JsonWriter.plain().beginArray();
                for (List<String> row : rows) {
                    json.beginObject();
                    for (int i = 0; i < row.size(); i++) {
                        json.name(VERSION_COLUMNS.get(i))
                                .value(Latin1Strings.decodeUtf8(row.get(i)));
                    }
                    json.endObject();
                }
                context.terminal().println(Latin1Strings.encodeUtf8(json.endArray().toString()));
            }
            default ->
                    throw ExitException.badArguments("--write-out must be simple, table or json");
        }
    }
}
