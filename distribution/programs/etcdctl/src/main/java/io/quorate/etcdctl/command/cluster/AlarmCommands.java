package io.quorate.etcdctl.command.cluster;

import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;

/** The {@code alarm list} and {@code alarm disarm} commands. */
public final class AlarmCommands {
    private AlarmCommands() {}

    public static Command command() {
        return Command.parent(
                "alarm <subcommand>",
                "Alarm related commands. Use `etcdctl alarm --help` to see subcommands",
                "Alarm related commands",
                Command.leaf("disarm", "Disarms all alarms", AlarmCommands::disarm),
                Command.leaf("list", "Lists all alarms", AlarmCommands::list));
    }

    private static void list(Invocation invocation) {
        requireNoArguments(invocation);
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connect()) {
            context.printer().alarm(listAlarms(client));
        }
    }

    private static void requireNoArguments(Invocation invocation) {
        invocation.requireArguments(
                0, "alarm " + invocation.command().name() + " command accepts no arguments");
    }

    static AlarmResponse listAlarms(EtcdctlClient client) {
        return client.read(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
    }

    /** Disarms each active alarm with its own request and merges the responses. */
    private static void disarm(Invocation invocation) {
        requireNoArguments(invocation);
        CommandContext context = CommandContext.create(invocation);
        AlarmResponse.Builder mergedResponse = AlarmResponse.newBuilder();
        try (EtcdctlClient client = context.connect()) {
            for (AlarmMember alarm : listAlarms(client).getAlarmsList()) {
                AlarmRequest request =
                        AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                .setMemberID(alarm.getMemberID())
                                .setAlarmValue(alarm.getAlarmValue())
                                .build();
                mergedResponse.addAllAlarms(
                        client.write(MaintenanceGrpc.getAlarmMethod(), request).getAlarmsList());
            }
        }
        context.printer().alarm(mergedResponse.build());
    }
}
