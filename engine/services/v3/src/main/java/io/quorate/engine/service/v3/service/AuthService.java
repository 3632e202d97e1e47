package io.quorate.engine.service.v3.service;

import com.google.protobuf.MessageLite;

import io.grpc.stub.StreamObserver;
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
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.Node;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.interceptor.AuditContext;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.tracing.CallTrace;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.lang.System.Logger.Level;
import java.util.function.Function;

/**
 * The Auth service. Every request becomes an {@link AuthCommand}, which is authorized when it is
 * applied. Passwords are hashed here, so the Raft log never contains them in plain text.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.v3");

    /** The heap size of a name or a permission in a response, excluding its bytes. */
    private static final long ELEMENT_OVERHEAD_BYTES = 128;

    private final Node node;
    private final AuthInterceptor authenticator;
    private final Passwords passwords;
    private final Responses responses;
    private final ResponseStreamer streamer;

    public AuthService(
            Node node,
            AuthInterceptor authenticator,
            Passwords passwords,
            Responses responses,
            ResponseStreamer streamer) {
        this.node = node;
        this.authenticator = authenticator;
        this.passwords = passwords;
        this.responses = responses;
        this.streamer = streamer;
    }

    @Override
    public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.Enable(),
                header -> AuthEnableResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void authDisable(
            AuthDisableRequest request, StreamObserver<AuthDisableResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.Disable(),
                header -> AuthDisableResponse.newBuilder().setHeader(header).build());
    }

    /** Reports whether auth is enabled. Requires no authentication. */
    @Override
    public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    var status = (Result.AuthStatus) propose(new AuthCommand.Status());
                    return AuthStatusResponse.newBuilder()
                            .setHeader(responses.header(status.revision()))
                            .setEnabled(status.enabled())
                            .setAuthRevision(status.authRevision())
                            .build();
                });
    }

    /** Verifies a user name and password, and returns a token. */
    @Override
    public void authenticate(
            AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
        UnaryCalls.respond(observer, () -> authenticate(request.getName(), request.getPassword()));
    }

    private AuthenticateResponse authenticate(String user, String password) {
        node.authentication().runAndRecordSyncPoint(node::readBarrier).join();
        if (node.authentication().isDelegated(user)) return authenticateExternal(user, password);
        while (true) {
            AuthState verifiedAuthState = authenticator.authState();
            verifyPassword(verifiedAuthState, user, password);
            AuthCommand.Authenticate command = node.authentication().newLoginCommand(user);
            var result = (Result.Authenticated) CallTrace.propose(node, command, Caller.ANONYMOUS);
            String token = node.authentication().issueToken(command, result);
            // The password may have changed while it was being verified.
            if (verifiedAuthState.revision() == authenticator.authState().revision()) {
                return AuthenticateResponse.newBuilder()
                        .setHeader(responses.header(result.revision()))
                        .setToken(token)
                        .build();
            }
            LOG.log(Level.INFO, "revision when password checked became stale; retrying");
        }
    }

    private AuthenticateResponse authenticateExternal(String user, String password) {
        AuthCommand.ExternalLogin login =
                node.authentication().newExternalLoginCommand(user, password).join();
        AuditContext.recordUser(login.user());
        var result = (Result.Authenticated) CallTrace.propose(node, login, Caller.ANONYMOUS);
        return AuthenticateResponse.newBuilder()
                .setHeader(responses.header(result.revision()))
                .setToken(node.authentication().issueExternalToken(login, result))
                .build();
    }

    private void verifyPassword(AuthState auth, String user, String password) {
        try {
            if (!passwords.matches(password, auth.passwordHash(user))) {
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
    @Override
    public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    boolean noPassword = request.getOptions().getNoPassword();
                    String hash = noPassword ? "" : passwords.hash(request.getPassword());
                    ResponseHeader header =
                            proposeUpdate(
                                    new AuthCommand.UserAdd(request.getName(), hash, noPassword));
                    return AuthUserAddResponse.newBuilder().setHeader(header).build();
                });
    }

    /** Returns the roles of a user. */
    @Override
    public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var userRoles = (Result.Names) propose(new AuthCommand.UserGet(request));
                    return stream(
                            userRoles,
                            header ->
                                    AuthUserGetResponse.newBuilder()
                                            .setHeader(header)
                                            .addAllRoles(userRoles.names())
                                            .build());
                });
    }

    /** Lists the users. */
    @Override
    public void userList(
            AuthUserListRequest request, StreamObserver<AuthUserListResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var users = (Result.Names) propose(new AuthCommand.UserList());
                    return stream(
                            users,
                            header ->
                                    AuthUserListResponse.newBuilder()
                                            .setHeader(header)
                                            .addAllUsers(users.names())
                                            .build());
                });
    }

    @Override
    public void userDelete(
            AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.UserDelete(request),
                header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
    }

    /** Changes the password of a user. */
    @Override
    public void userChangePassword(
            AuthUserChangePasswordRequest request,
            StreamObserver<AuthUserChangePasswordResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    String password = request.getPassword();
                    String hash =
                            password.isEmpty()
                                    ? request.getHashedPassword()
                                    : passwords.hash(password);
                    ResponseHeader header =
                            proposeUpdate(
                                    new AuthCommand.UserChangePassword(request.getName(), hash));
                    return AuthUserChangePasswordResponse.newBuilder().setHeader(header).build();
                });
    }

    @Override
    public void userGrantRole(
            AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.UserGrantRole(request),
                header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void userRevokeRole(
            AuthUserRevokeRoleRequest request,
            StreamObserver<AuthUserRevokeRoleResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.UserRevokeRole(request),
                header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.RoleAdd(request),
                header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
    }

    /** Returns the permissions of a role. */
    @Override
    public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var rolePermissions =
                            (Result.Permissions) propose(new AuthCommand.RoleGet(request));
                    return stream(rolePermissions);
                });
    }

    /** Lists the roles. */
    @Override
    public void roleList(
            AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    var roles = (Result.Names) propose(new AuthCommand.RoleList());
                    return stream(
                            roles,
                            header ->
                                    AuthRoleListResponse.newBuilder()
                                            .setHeader(header)
                                            .addAllRoles(roles.names())
                                            .build());
                });
    }

    @Override
    public void roleDelete(
            AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.RoleDelete(request),
                header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
    }

    /** Grants a role a permission on a key range. */
    @Override
    public void roleGrantPermission(
            AuthRoleGrantPermissionRequest request,
            StreamObserver<AuthRoleGrantPermissionResponse> observer) {

        proposeUpdate(
                observer,
                new AuthCommand.RoleGrantPermission(request),
                header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
    }

    /** Revokes a role's permission on a key range. */
    @Override
    public void roleRevokePermission(
            AuthRoleRevokePermissionRequest request,
            StreamObserver<AuthRoleRevokePermissionResponse> observer) {
        proposeUpdate(
                observer,
                new AuthCommand.RoleRevokePermission(request),
                header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
    }

    private <RespT> void proposeUpdate(
            StreamObserver<RespT> observer,
            AuthCommand command,
            Function<ResponseHeader, RespT> toResponse) {
        UnaryCalls.respond(observer, () -> toResponse.apply(proposeUpdate(command)));
    }

    /** Proposes a command whose response consists only of a header. */
    private ResponseHeader proposeUpdate(AuthCommand command) {
        return responses.header(propose(command).revision());
    }

    private Result propose(AuthCommand command) {
        return CallTrace.propose(node, command, authenticator.linearizableCaller());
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
