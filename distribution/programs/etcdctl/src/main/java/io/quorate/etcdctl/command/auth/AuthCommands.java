package io.quorate.etcdctl.command.auth;

import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;

/** The {@code auth} commands. */
public final class AuthCommands {
    private static final String ROOT_NAME = "root";
    private static final String NO_ROOT_ROLE_MESSAGE =
            "etcdserver: root user does not have root role";

    private AuthCommands() {}

    public static Command command() {
        return Command.parent(
                "auth <enable or disable>",
                "Enable or disable authentication. Use `etcdctl auth --help` to see subcommands",
                "Enable or disable authentication",
                Command.leaf("enable", "Enables authentication", AuthCommands::enable),
                Command.leaf("disable", "Disables authentication", AuthCommands::disable),
                Command.leaf("status", "Returns authentication status", AuthCommands::status));
    }

    private static void requireNoArguments(Invocation invocation) {
        invocation.requireArguments(
                0,
                "auth " + invocation.command().name() + " command does not accept any arguments");
    }

    /**
     * Enables authentication. If the root user lacks the root role, creates and grants that role
     * first.
     */
    private static void enable(Invocation invocation) {
        requireNoArguments(invocation);
        try (EtcdctlClient client = CommandContext.create(invocation).connect()) {
            try {
                enable(client);
            } catch (RpcException e) {
                if (!e.hasDescription(NO_ROOT_ROLE_MESSAGE)) throw e;
                client.write(
                        AuthGrpc.getRoleAddMethod(),
                        AuthRoleAddRequest.newBuilder().setName(ROOT_NAME).build());
                client.write(
                        AuthGrpc.getUserGrantRoleMethod(),
                        AuthUserGrantRoleRequest.newBuilder()
                                .setUser(ROOT_NAME)
                                .setRole(ROOT_NAME)
                                .build());
                enable(client);
            }
        }
        invocation.terminal().println("Authentication Enabled");
    }

    private static void enable(EtcdctlClient client) {
        client.write(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    private static void disable(Invocation invocation) {
        requireNoArguments(invocation);
        var request = AuthDisableRequest.getDefaultInstance();

        CommandContext.create(invocation).write(AuthGrpc.getAuthDisableMethod(), request);
        invocation.terminal().println("Authentication Disabled");
    }

    private static void status(Invocation invocation) {
        requireNoArguments(invocation);
        CommandContext context = CommandContext.create(invocation);
        var request = AuthStatusRequest.getDefaultInstance();

        context.printer().authStatus(context.read(AuthGrpc.getAuthStatusMethod(), request));
    }

    /** Changes a user or a role, without a timeout, and prints the result. */
    static <ReqT> void change(
            Invocation invocation,
            MethodDescriptor<ReqT, ? extends Message> method,
            ReqT request,
            String message) {
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            context.printer().authChange(message, client.write(method, request));
        }
    }
}
