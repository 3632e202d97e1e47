package io.quorate.engine.service.v3.service;

import com.google.protobuf.MessageLite;

import io.grpc.MethodDescriptor;
import io.quorate.api.common.LogFields;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthDisableResponse;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthEnableResponse;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleAddResponse;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleDeleteResponse;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGetResponse;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionResponse;
import io.quorate.api.proto.AuthRoleListRequest;
import io.quorate.api.proto.AuthRoleListResponse;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionResponse;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.AuthStatusResponse;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserAddResponse;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserChangePasswordResponse;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserDeleteResponse;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGetResponse;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserGrantRoleResponse;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.AuthUserListResponse;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.AuthUserRevokeRoleResponse;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.AuthenticateResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.engine.auth.CredentialCache;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.Auth;
import io.quorate.engine.node.Kv;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.function.Function;

/**
 * The Auth service. Every request except AuthStatus becomes an {@link AuthCommand}, which is
 * authorized when it is applied. Passwords are hashed here, so the Raft log never contains them in
 * plain text.
 */
public final class AuthService {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v3");

    /** The heap size of a name or a permission in a response, excluding its bytes. */
    private static final long ELEMENT_OVERHEAD_BYTES = 128;

    private final Auth auth;
    private final Kv kv;
    private final Passwords passwords;
    private final CredentialCache credentials;
    private final Responses responses;
    private final ResponseStreamer streamer;

    public AuthService(
            Auth auth, Kv kv, Passwords passwords, Responses responses, ResponseStreamer streamer) {
        this.auth = auth;
        this.kv = kv;
        this.passwords = passwords;
        this.credentials = new CredentialCache(passwords);
        this.responses = responses;
        this.streamer = streamer;
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                proposed(AuthGrpc.getAuthEnableMethod()).unary(this::authEnable),
                proposed(AuthGrpc.getAuthDisableMethod()).unary(this::authDisable),
                Rpc.of(AuthGrpc.getAuthStatusMethod())
                        .access(Access.CHECKED_BY_HANDLER)
                        .readOnly()
                        .unary(this::authStatus),
                Rpc.of(AuthGrpc.getAuthenticateMethod())
                        .access(Access.PUBLIC)
                        .audit((request, targets) -> targets.add("user", request.getName()))
                        .unary(this::authenticate),
                proposed(AuthGrpc.getUserAddMethod())
                        .audit((request, targets) -> targets.add("user", request.getName()))
                        .unary(this::userAdd),
                proposed(AuthGrpc.getUserGetMethod())
                        .readOnly()
                        .audit((request, targets) -> targets.add("user", request.getName()))
                        .largeUnary(this::userGet),
                proposed(AuthGrpc.getUserListMethod()).readOnly().largeUnary(this::userList),
                proposed(AuthGrpc.getUserDeleteMethod())
                        .audit((request, targets) -> targets.add("user", request.getName()))
                        .unary(this::userDelete),
                proposed(AuthGrpc.getUserChangePasswordMethod())
                        .audit((request, targets) -> targets.add("user", request.getName()))
                        .unary(this::userChangePassword),
                proposed(AuthGrpc.getUserGrantRoleMethod())
                        .audit((request, targets) ->
                                targets.add("user", request.getUser())
                                        .add("role", request.getRole()))
                        .unary(this::userGrantRole),
                proposed(AuthGrpc.getUserRevokeRoleMethod())
                        .audit((request, targets) ->
                                targets.add("user", request.getName())
                                        .add("role", request.getRole()))
                        .unary(this::userRevokeRole),
                proposed(AuthGrpc.getRoleAddMethod())
                        .audit((request, targets) -> targets.add("role", request.getName()))
                        .unary(this::roleAdd),
                proposed(AuthGrpc.getRoleGetMethod())
                        .readOnly()
                        .audit((request, targets) -> targets.add("role", request.getRole()))
                        .largeUnary(this::roleGet),
                proposed(AuthGrpc.getRoleListMethod()).readOnly().largeUnary(this::roleList),
                proposed(AuthGrpc.getRoleDeleteMethod())
                        .audit((request, targets) -> targets.add("role", request.getRole()))
                        .unary(this::roleDelete),
                proposed(AuthGrpc.getRoleGrantPermissionMethod())
                        .audit((request, targets) ->
                                targets.add("role", request.getName())
                                        .addKeyRange(
                                                request.getPerm().getKey(),
                                                request.getPerm().getRangeEnd()))
                        .unary(this::roleGrantPermission),
                proposed(AuthGrpc.getRoleRevokePermissionMethod())
                        .audit((request, targets) ->
                                targets.add("role", request.getRole())
                                        .addKeyRange(request.getKey(), request.getRangeEnd()))
                        .unary(this::roleRevokePermission));
    }

    /** Declares a method that the apply loop authorizes; see {@code CommandAuthorizer}. */
    private static <ReqT, RespT> Rpc<ReqT, RespT> proposed(MethodDescriptor<ReqT, RespT> method) {
        return Rpc.of(method).access(Access.CHECKED_BY_HANDLER);
    }

    /** Reports whether auth is enabled. Anyone may ask, so this writes no log entry. */
    private AuthStatusResponse authStatus(AuthStatusRequest request, RequestContext context) {
        context.awaitReadIndex();
        context.authenticate();
        AuthState status = auth.state();
        return AuthStatusResponse.newBuilder()
                .setHeader(responses.header(kv.revision()))
                .setEnabled(status.enabled())
                .setAuthRevision(status.revision())
                .build();
    }

    /** Verifies a user name and password, and returns a token. */
    private AuthenticateResponse authenticate(AuthenticateRequest request, RequestContext context) {
        String user = request.getName();
        String password = request.getPassword();
        auth.tokens().runAndRecordSyncPoint(kv::readBarrier).join();
        if (auth.tokens().isDelegated(user)) return authenticateExternal(user, password, context);
        while (true) {
            AuthState verifiedAuthState = auth.state();
            verifyPassword(verifiedAuthState, user, password);
            AuthCommand.Authenticate command = auth.tokens().newLoginCommand(user);
            var result = (Result.Authenticated) context.propose(command, Caller.ANONYMOUS);
            String token = auth.tokens().issueToken(command, result);
            // The password may have changed while it was being verified.
            if (verifiedAuthState.revision() == auth.state().revision()) {
                return AuthenticateResponse.newBuilder()
                        .setHeader(responses.header(result.revision()))
                        .setToken(token)
                        .build();
            }
            LOG.log(Level.INFO, "revision when password checked became stale; retrying");
        }
    }

    private AuthenticateResponse authenticateExternal(
            String user, String password, RequestContext context) {
        AuthCommand.ExternalLogin login =
                auth.tokens().newExternalLoginCommand(user, password).join();
        context.setUser(login.user());
        var result = (Result.Authenticated) context.propose(login, Caller.ANONYMOUS);
        return AuthenticateResponse.newBuilder()
                .setHeader(responses.header(result.revision()))
                .setToken(auth.tokens().issueExternalToken(login, result))
                .build();
    }

    /**
     * Requires the password of a user with the root role, without a quorum. The users and roles may
     * be stale, so this must not authorize a change. Passes while auth is disabled.
     */
    void requireRootLocally(String user, String password, RequestContext context) {
        AuthState users = auth.state();
        if (!users.enabled()) return;
        if (auth.tokens().isDelegated(user)) {
            AuthCommand.ExternalLogin login =
                    RequestContext.await(auth.tokens().newExternalLoginCommand(user, password));
            context.setUser(login.user());
            if (!login.roles().contains("root")) throw EtcdError.PERMISSION_DENIED.exception();
            return;
        }
        verifyPassword(users, user, password);
        context.setUser(user);
        users.requireRoot(new Caller(user, users.revision()));
    }

    private void verifyPassword(AuthState users, String user, String password) {
        try {
            if (!credentials.matchesInTurn(password, users.passwordHash(user))) {
                throw EtcdError.AUTH_FAILED.exception();
            }
        } catch (EtcdException e) {
            if (e.error() != EtcdError.AUTH_NOT_ENABLED) {
                LOG.log(
                        Level.WARNING,
                        "invalid authentication was requested",
                        LogFields.of("user", user, "error", e.error().message()));
            }
            throw e;
        }
    }

    /** Adds a user. An empty password is a valid password. */
    private AuthUserAddResponse userAdd(AuthUserAddRequest request, RequestContext context) {
        boolean noPassword = request.getOptions().getNoPassword();
        String hash = noPassword ? "" : passwords.hash(request.getPassword());
        var add = new AuthCommand.UserAdd(request.getName(), hash, noPassword);
        return AuthUserAddResponse.newBuilder().setHeader(update(add, context)).build();
    }

    private AuthUserChangePasswordResponse userChangePassword(
            AuthUserChangePasswordRequest request, RequestContext context) {
        String password = request.getPassword();
        String hash = password.isEmpty() ? request.getHashedPassword() : passwords.hash(password);
        var change = new AuthCommand.UserChangePassword(request.getName(), hash);
        return AuthUserChangePasswordResponse.newBuilder()
                .setHeader(update(change, context))
                .build();
    }

    /** Returns the roles of a user. */
    private StreamedResponse userGet(AuthUserGetRequest request, RequestContext context) {
        var roles = (Result.Names) propose(new AuthCommand.UserGet(request), context);
        return stream(
                roles,
                header ->
                        AuthUserGetResponse.newBuilder()
                                .setHeader(header)
                                .addAllRoles(roles.names())
                                .build());
    }

    private StreamedResponse userList(AuthUserListRequest request, RequestContext context) {
        var users = (Result.Names) propose(new AuthCommand.UserList(), context);
        return stream(
                users,
                header ->
                        AuthUserListResponse.newBuilder()
                                .setHeader(header)
                                .addAllUsers(users.names())
                                .build());
    }

    /** Returns the permissions of a role. */
    private StreamedResponse roleGet(AuthRoleGetRequest request, RequestContext context) {
        return stream((Result.Permissions) propose(new AuthCommand.RoleGet(request), context));
    }

    private StreamedResponse roleList(AuthRoleListRequest request, RequestContext context) {
        var roles = (Result.Names) propose(new AuthCommand.RoleList(), context);
        return stream(
                roles,
                header ->
                        AuthRoleListResponse.newBuilder()
                                .setHeader(header)
                                .addAllRoles(roles.names())
                                .build());
    }

    private AuthEnableResponse authEnable(AuthEnableRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.Enable(), context);
        return AuthEnableResponse.newBuilder().setHeader(header).build();
    }

    private AuthDisableResponse authDisable(AuthDisableRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.Disable(), context);
        return AuthDisableResponse.newBuilder().setHeader(header).build();
    }

    private AuthUserDeleteResponse userDelete(
            AuthUserDeleteRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.UserDelete(request), context);
        return AuthUserDeleteResponse.newBuilder().setHeader(header).build();
    }

    private AuthUserGrantRoleResponse userGrantRole(
            AuthUserGrantRoleRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.UserGrantRole(request), context);
        return AuthUserGrantRoleResponse.newBuilder().setHeader(header).build();
    }

    private AuthUserRevokeRoleResponse userRevokeRole(
            AuthUserRevokeRoleRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.UserRevokeRole(request), context);
        return AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build();
    }

    private AuthRoleAddResponse roleAdd(AuthRoleAddRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.RoleAdd(request), context);
        return AuthRoleAddResponse.newBuilder().setHeader(header).build();
    }

    private AuthRoleDeleteResponse roleDelete(
            AuthRoleDeleteRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.RoleDelete(request), context);
        return AuthRoleDeleteResponse.newBuilder().setHeader(header).build();
    }

    private AuthRoleGrantPermissionResponse roleGrantPermission(
            AuthRoleGrantPermissionRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.RoleGrantPermission(request), context);
        return AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build();
    }

    private AuthRoleRevokePermissionResponse roleRevokePermission(
            AuthRoleRevokePermissionRequest request, RequestContext context) {
        ResponseHeader header = update(new AuthCommand.RoleRevokePermission(request), context);
        return AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build();
    }

    /** Proposes a command whose response consists only of a header. */
    private ResponseHeader update(AuthCommand command, RequestContext context) {
        return responses.header(propose(command, context).revision());
    }

    private static Result propose(AuthCommand command, RequestContext context) {
        return context.propose(command, context.authenticateLinearizably());
    }

    private StreamedResponse stream(
            Result.Names result, Function<ResponseHeader, MessageLite> toMessage) {
        // UTF-8 needs at most three bytes per char.
        long bytes =
                result.names().stream()
                        .mapToLong(name -> ELEMENT_OVERHEAD_BYTES + 3L * name.length())
                        .sum();
        ResponseHeader header = responses.header(result.revision());
        return streamer.inMemory(
                result.revision(), bytes, () -> toMessage.apply(header).toByteString());
    }

    private StreamedResponse stream(Result.Permissions result) {
        long bytes =
                result.permissions().stream()
                        .mapToLong(each ->
                                ELEMENT_OVERHEAD_BYTES + each.key().length + each.rangeEnd().length)
                        .sum();
        return streamer.inMemory(
                result.revision(),
                bytes,
                () -> {
                    var response =
                            AuthRoleGetResponse.newBuilder()
                                    .setHeader(responses.header(result.revision()));
                    result.permissions().forEach(each -> response.addPerm(each.toMessage()));
                    return response.build().toByteString();
                });
    }
}
