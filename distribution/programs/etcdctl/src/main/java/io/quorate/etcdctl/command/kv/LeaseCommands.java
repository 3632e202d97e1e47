package io.quorate.etcdctl.command.kv;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.BidiStream;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;

import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** The {@code lease} commands. */
public final class LeaseCommands {
    private LeaseCommands() {}

    public static Command command() {
        return Command.parent(
                "lease <subcommand>",
                "Lease related commands. Use `etcdctl lease --help` to see subcommands",
                "Lease related commands",
                Command.leaf("grant <ttl>", "Creates leases", LeaseCommands::grant),
                Command.leaf("revoke <leaseID>", "Revokes leases", LeaseCommands::revoke),
                Command.leaf(
                        "timetolive <leaseID> [options]",
                        "Get lease information",
                        LeaseCommands::timeToLive,
                        Flag.bool("keys", "Get keys attached to this lease")),
                Command.leaf("list", "List all active leases", LeaseCommands::list),
                Command.leaf(
                        "keep-alive [options] <leaseID>",
                        "Keeps leases alive (renew)",
                        LeaseCommands::keepAlive,
                        Flag.bool(
                                "once",
                                "Resets the keep-alive time to its original value and"
                                        + " cobrautl.Exits immediately")));
    }

    private static long parseId(String text) {
        try {
            return GoFormat.parseInt(text, 16);
        } catch (InvalidValueException e) {
            throw ExitException.badArguments(
                    "bad lease ID arg (" + e.getMessage() + "), expecting ID in Hex");
        }
    }

    private static void grant(Invocation invocation) {
        String text = invocation.requireArgument("lease grant command needs TTL argument");
        long ttl;
        try {
            ttl = GoFormat.parseInt(text, 10);
        } catch (InvalidValueException e) {
            throw ExitException.badArguments("bad TTL (" + e.getMessage() + ")");
        }
        CommandContext context = CommandContext.create(invocation);
        try {
            LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
            context.printer().grant(context.read(LeaseGrpc.getLeaseGrantMethod(), request));
        } catch (RpcException e) {
            throw new ExitException(
                    ExitException.ERROR, "failed to grant lease (" + e.getMessage() + ")");
        }
    }

    private static void revoke(Invocation invocation) {
        long id = parseId(invocation.requireArgument("lease revoke command needs 1 argument"));
        CommandContext context = CommandContext.create(invocation);
        try {
            LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
            context.printer().revoke(id, context.read(LeaseGrpc.getLeaseRevokeMethod(), request));
        } catch (RpcException e) {
            throw new ExitException(
                    ExitException.ERROR, "failed to revoke lease (" + e.getMessage() + ")");
        }
    }

    private static void timeToLive(Invocation invocation) {
        String text =
                invocation.requireArgument("lease timetolive command needs lease ID as argument");
        CommandContext context = CommandContext.create(invocation);
        boolean includeKeys = invocation.flags().getBoolean("keys");
        LeaseTimeToLiveRequest request =
                LeaseTimeToLiveRequest.newBuilder()
                        .setID(parseId(text))
                        .setKeys(includeKeys)
                        .build();
        try {
            context.printer()
                    .timeToLive(
                            context.readWithoutTimeout(
                                    LeaseGrpc.getLeaseTimeToLiveMethod(), request),
                            includeKeys);
        } catch (RpcException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, e.getMessage());
        }
    }

    private static void list(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        try {
            var request = LeaseLeasesRequest.getDefaultInstance();

            context.printer()
                    .leases(context.readWithoutTimeout(LeaseGrpc.getLeaseLeasesMethod(), request));
        } catch (RpcException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, e.getMessage());
        }
    }

    private static void keepAlive(Invocation invocation) {
        long id =
                parseId(
                        invocation.requireArgument(
                                "lease keep-alive command needs lease ID as argument"));
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            if (invocation.flags().getBoolean("once")) keepAliveOnce(context, client, id);
            else keepAliveUntilExpired(context, client, id);
        } catch (RpcException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, e.getMessage());
        }
    }

    private static void keepAliveOnce(CommandContext context, EtcdctlClient client, long id) {
        LeaseKeepAliveRequest request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
        try (BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream =
                client.openStream(LeaseGrpc.getLeaseKeepAliveMethod())) {
            stream.send(request);
            LeaseKeepAliveResponse response =
                    client.next(stream)
                            .orElseThrow(() ->
                                    new RpcException(Status.UNAVAILABLE.withDescription("EOF")));
            if (response.getTTL() <= 0) {
                throw new ExitException(
                        ExitException.BAD_CONNECTION, "etcdserver: requested lease not found");
            }
            context.printer().keepAlive(response);
        }
    }

    /** Renews the lease every third of its TTL until it expires or is revoked. */
    private static void keepAliveUntilExpired(
            CommandContext context, EtcdctlClient client, long id) {
        Consumer<LeaseKeepAliveResponse> print =
                response -> {
                    context.printer().keepAlive(response);
                    context.terminal().flush();
                };
        try {
            client.delegate().leases().keepAlive(id, print).completion().join();
        } catch (StatusRuntimeException | CompletionException lost) {
            // Like etcd's etcdctl, this command does not tell the causes apart.
        }
        if (context.printer().isSimple()) {
            context.terminal().println("lease " + GoFormat.hex16(id) + " expired or revoked.");
        }
    }
}
