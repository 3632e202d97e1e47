package io.quorate.etcdctl.command.cluster;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.printer.EndpointResults;
import io.quorate.etcdctl.util.KeyRanges;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The {@code endpoint} commands and {@code defrag}, which operate on each endpoint individually.
 */
public final class EndpointCommands {
    private static final Flag CLUSTER_FLAG =
            Flag.bool("cluster", "use all endpoints from the cluster member list");
    private static final String PERMISSION_DENIED = "etcdserver: permission denied";
    private static final String STATUS_DESCRIPTION =
            """
            When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
            The items in the lists are endpoint, ID, version, db size, is leader, is learner, raft term, raft index, raft applied index, errors.
            """;

    private EndpointCommands() {}

    public static Command command() {
        return Command.parent(
                        "endpoint <subcommand>",
                        "Endpoint related commands. Use `etcdctl endpoint --help` to see"
                                + " subcommands",
                        "Endpoint related commands",
                        Command.leaf(
                                "health",
                                "Checks the healthiness of endpoints specified in `--endpoints`"
                                        + " flag",
                                EndpointCommands::health),
                        Command.leaf(
                                        "status",
                                        "Prints out the status of endpoints specified in"
                                                + " `--endpoints` flag",
                                        EndpointCommands::status)
                                .withDescription(STATUS_DESCRIPTION),
                        Command.leaf(
                                "hashkv",
                                "Prints the KV history hash for each endpoint in --endpoints",
                                EndpointCommands::hashKv,
                                Flag.integer(
                                        "rev",
                                        "maximum revision to hash (default: latest revision)")),
                        SupportCommands.version())
                .withPersistentFlags(CLUSTER_FLAG);
    }

    public static Command defrag() {
        return Command.leaf(
                        "defrag",
                        "Defragments the storage of the etcd members with given endpoints",
                        EndpointCommands::defrag)
                .withPersistentFlags(CLUSTER_FLAG);
    }

    /**
     * Returns the configured endpoints or, with {@code --cluster}, the client URLs of all members.
     */
    private static List<String> targetEndpoints(CommandContext context) {
        return targetEndpoints(context, true);
    }

    /** A list that is not linearizable needs no quorum. */
    static List<String> targetEndpoints(CommandContext context, boolean linearizable) {
        if (!context.flags().getBoolean("cluster")) return context.flags().getList("endpoints");
        try (EtcdctlClient client = context.connect()) {
            MemberListRequest request =
                    MemberListRequest.newBuilder().setLinearizable(linearizable).build();
            List<String> endpoints = new ArrayList<>();
            for (Member member :
                    client.read(ClusterGrpc.getMemberListMethod(), request).getMembersList()) {
                member.getClientURLsList()
                        .forEach(url -> endpoints.add(Latin1Strings.encodeUtf8(url)));
            }
            return endpoints;
        } catch (RpcException e) {
            throw new ExitException(
                    ExitException.ERROR,
                    "failed to fetch endpoints from etcd cluster member list: " + e.getMessage());
        }
    }

    // ---- health

    private static void health(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        List<EndpointResults.Health> results = new ArrayList<>();
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            List<CompletableFuture<EndpointResults.Health>> futures =
                    targetEndpoints(context).stream()
                            .map(endpoint ->
                                    CompletableFuture.supplyAsync(
                                            () -> health(context, endpoint), executor))
                            .toList();
            futures.forEach(future -> results.add(future.join()));
        }
        context.printer().health(results);
        if (results.stream().anyMatch(health -> !health.error().isEmpty())) {
            throw new ExitException(ExitException.ERROR, "unhealthy cluster");
        }
    }

    /** Checks one member. It is healthy if it serves a linearizable read and no alarm is active. */
    private static EndpointResults.Health health(CommandContext context, String endpoint) {
        long start = System.nanoTime();
        try (EtcdctlClient client = context.connectForHealthCheck(endpoint)) {
            Optional<String> failure = probeLinearizableRead(client);
            String elapsed = GoFormat.formatDuration(Duration.ofNanos(System.nanoTime() - start));
            String error = failure.orElseGet(() -> describeAlarms(client));
            return new EndpointResults.Health(endpoint, error.isEmpty(), elapsed, error);
        }
    }

    private static Optional<String> probeLinearizableRead(EtcdctlClient client) {
        RangeRequest request =
                RangeRequest.newBuilder().setKey(KeyRanges.fromLatin1("health")).build();
        try {
            client.read(KVGrpc.getRangeMethod(), request);
            return Optional.empty();
        } catch (RpcException e) {
            // A permission error also proves that the cluster reached consensus.
            return e.hasDescription(PERMISSION_DENIED)
                    ? Optional.empty()
                    : Optional.of(e.getMessage());
        }
    }

    private static String describeAlarms(EtcdctlClient client) {
        AlarmResponse response;
        try {
            response = AlarmCommands.listAlarms(client);
        } catch (RpcException e) {
            return "Unable to fetch the alarm list";
        }
        if (response.getAlarmsCount() == 0) return "";
        StringBuilder text = new StringBuilder("Active Alarm(s): ");
        for (AlarmMember alarm : response.getAlarmsList()) {
            text.append(
                    switch (alarm.getAlarm()) {
                        case NOSPACE -> "NOSPACE ";
                        case CORRUPT -> "CORRUPT ";
                        case NONE, UNRECOGNIZED -> "UNKNOWN ";
                    });
        }
        return text.toString();
    }

    // ---- status

    private static void status(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        List<EndpointResults.Status> results = new ArrayList<>();
        boolean failed = false;
        for (String endpoint : targetEndpoints(context)) {
            try (EtcdctlClient client = context.connectToMember(endpoint)) {
                results.add(new EndpointResults.Status(endpoint, status(client)));
            } catch (RpcException e) {
                failed = true;
                context.terminal()
                        .printlnErr(
                                "Failed to get the status of endpoint "
                                        + endpoint
                                        + " ("
                                        + e.getMessage()
                                        + ")");
            }
        }
        context.printer().status(results);
        if (failed) throw ExitException.silently(ExitException.ERROR);
    }

    public static StatusResponse status(EtcdctlClient client) {
        return client.read(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    // ---- hash

    private static void hashKv(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        HashKVRequest request =
                HashKVRequest.newBuilder().setRevision(invocation.flags().getLong("rev")).build();
        List<EndpointResults.HashKv> results = new ArrayList<>();
        String failure = "";
        for (String endpoint : targetEndpoints(context)) {
            try (EtcdctlClient client = context.connectToMember(endpoint)) {
                results.add(
                        new EndpointResults.HashKv(
                                endpoint, client.read(MaintenanceGrpc.getHashKVMethod(), request)));
            } catch (RpcException e) {
                failure = e.getMessage();
                context.terminal()
                        .printlnErr(
                                "Failed to get the hash of endpoint "
                                        + endpoint
                                        + " ("
                                        + failure
                                        + ")");
            }
        }
        context.printer().hashKv(results);
        if (!failure.isEmpty()) throw new ExitException(ExitException.ERROR, failure);
    }

    // ---- defragmentation

    private static void defrag(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        boolean failed = false;
        for (String endpoint : targetEndpoints(context)) {
            long start = System.nanoTime();
            try (EtcdctlClient client = context.connectToMember(endpoint)) {
                client.write(
                        MaintenanceGrpc.getDefragmentMethod(),
                        DefragmentRequest.getDefaultInstance());
                context.terminal()
                        .println(
                                "Finished defragmenting etcd member["
                                        + endpoint
                                        + "]. took "
                                        + elapsedSince(start));
            } catch (RpcException e) {
                failed = true;
                context.terminal()
                        .printlnErr(
                                "Failed to defragment etcd member["
                                        + endpoint
                                        + "]. took "
                                        + elapsedSince(start)
                                        + ". ("
                                        + e.getMessage()
                                        + ")");
            }
        }
        if (failed) throw ExitException.silently(ExitException.ERROR);
    }

    private static String elapsedSince(long startNanos) {
        return GoFormat.formatDuration(Duration.ofNanos(System.nanoTime() - startNanos));
    }
}
