package io.quorate.etcdctl.command.cluster;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.DowngradeRequest;
import io.quorate.api.proto.DowngradeRequest.DowngradeAction;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;

/** The {@code downgrade} commands. */
public final class DowngradeCommands {
    private DowngradeCommands() {}

    public static Command command() {
        return Command.parent(
                "downgrade <TARGET_VERSION>",
                "Downgrade related commands. Use `etcdctl downgrade --help` to see subcommands",
                "Downgrade related commands",
                Command.leaf(
                        "validate <TARGET_VERSION>",
                        "Validate downgrade capability before starting downgrade",
                        invocation ->
                                sendDowngradeRequest(
                                        invocation,
                                        DowngradeAction.VALIDATE,
                                        targetVersionArgument(invocation))),
                Command.leaf(
                        "enable <TARGET_VERSION>",
                        "Start a downgrade action to cluster",
                        invocation ->
                                sendDowngradeRequest(
                                        invocation,
                                        DowngradeAction.ENABLE,
                                        targetVersionArgument(invocation))),
                Command.leaf(
                        "cancel",
                        "Cancel the ongoing downgrade action to cluster",
                        invocation ->
                                sendDowngradeRequest(invocation, DowngradeAction.CANCEL, "")));
    }

    private static String targetVersionArgument(Invocation invocation) {
        if (invocation.arguments().isEmpty()) {
            throw ExitException.badArguments("TARGET_VERSION not provided");
        }
        if (invocation.arguments().size() > 1) {
            throw ExitException.badArguments("too many arguments");
        }
        String version = invocation.arguments().getFirst();
        if (version.isEmpty()) throw ExitException.badArguments("target version not provided");
        return version;
    }

    private static void sendDowngradeRequest(
            Invocation invocation, DowngradeAction action, String version) {
        CommandContext context = CommandContext.create(invocation);
        DowngradeRequest request =
                DowngradeRequest.newBuilder()
                        .setAction(action)
                        .setVersion(Latin1Strings.decodeUtf8(version))
                        .build();
        context.printer()
                .downgrade(
                        invocation.command().name(),
                        context.write(MaintenanceGrpc.getDowngradeMethod(), request));
    }
}
