package io.quorate.etcdctl.command.cluster;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MoveLeaderRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;

/** The {@code move-leader} command. The current leader must be one of the endpoints. */
public final class MoveLeaderCommand {
    private MoveLeaderCommand() {}

    public static Command command() {
        return Command.leaf(
                "move-leader <transferee-member-id>",
                "Transfers leadership to another etcd cluster member.",
                MoveLeaderCommand::run);
    }

    private static void run(Invocation invocation) {
        invocation.requireArguments(1, "move-leader command needs 1 argument");
        long targetId;
        try {
            targetId = GoFormat.parseUint(invocation.arguments().getFirst(), 16);
        } catch (InvalidValueException e) {
            throw ExitException.badArguments(String.valueOf(e.getMessage()));
        }
        CommandContext context = CommandContext.create(invocation);
        for (String endpoint : context.endpoints()) {
            try (EtcdctlClient client = context.connectToMember(endpoint)) {
                StatusResponse status = EndpointCommands.status(client);
                if (status.getHeader().getMemberId() != status.getLeader()) continue;
                MoveLeaderRequest request =
                        MoveLeaderRequest.newBuilder().setTargetID(targetId).build();
                context.printer()
                        .moveLeader(
                                status.getLeader(),
                                targetId,
                                client.write(MaintenanceGrpc.getMoveLeaderMethod(), request));
                return;
            }
        }
        throw ExitException.badArguments(
                "no leader endpoint given at [" + String.join(" ", context.endpoints()) + "]");
    }
}
