package io.quorate.engine.service.v2.auth;

import static io.quorate.engine.service.v2.auth.AccountJson.orEmpty;

import io.quorate.api.common.JsonWriter;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.service.v2.auth.AccountJson.RoleChange;
import io.quorate.engine.service.v2.auth.AccountJson.UserChange;
import io.quorate.engine.service.v2.auth.AccountStore.Admin;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.JsonResponses;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.state.model.Caller;

import jakarta.inject.Inject;
import jakarta.ws.rs.DELETE;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.Context;
import jakarta.ws.rs.core.Response;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/** The {@code /v2/auth} endpoints, which manage users and roles and enable or disable v2 auth. */
@Path("/v2/auth")
public final class AuthResource {
    private final V2Backend backend;
    private final JsonResponses responses;
    private final V2Authorizer authorizer;
    private final AccountStore accounts;
    private final Passwords passwords;

    @Inject
    AuthResource(
            V2Backend backend,
            JsonResponses responses,
            V2Authorizer authorizer,
            AccountStore accounts,
            Passwords passwords) {
        this.backend = backend;
        this.responses = responses;
        this.authorizer = authorizer;
        this.accounts = accounts;
        this.passwords = passwords;
    }

    /** Reports whether v2 auth is enabled. */
    @GET
    @Path("enable")
    public Response enabled(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        JsonWriter json = JsonWriter.goCompatible().beginObject();
        return responses.jsonLine(
                200, json.name("enabled").value(accounts.isEnabled()).endObject());
    }

    /** Enables v2 auth. */
    @PUT
    @Path("enable")
    public Response enable(@Context ContainerRequestContext request) {
        accounts.enable(authorizeChange(request));
        return responses.empty(200);
    }

    /** Disables v2 auth. */
    @DELETE
    @Path("enable")
    public Response disable(@Context ContainerRequestContext request) {
        accounts.disable(authorizeChange(request));
        return responses.empty(200);
    }

    /** Lists the users with their roles. */
    @GET
    @Path("users")
    public Response users(@Context ContainerRequestContext request) {
        authorizer.authorizeAdmin(request);
        accounts.requireReadableUsers();
        accounts.requireReadableRoles();
        return responses.jsonLine(request, this::writeUsers);
    }

    private void writeUsers(JsonWriter json) {
        json.beginObject().name("users");
        boolean[] inArray = {false};
        accounts.forEachUser(user -> {
            if (!inArray[0]) json.beginArray();
            inArray[0] = true;
            AccountJson.write(user, accounts.roles(user), json);
        });
        (inArray[0] ? json.endArray() : json.nullValue()).endObject();
    }

    /** Returns a user with its roles. */
    @GET
    @Path("users/{name}")
    public Response user(@Context ContainerRequestContext request, @PathParam("name") String name) {
        authorizer.authorizeAdmin(request);
        return responses.jsonLine(
                request,
                json -> {
                    V2User user =
                            accounts.user(name)
                                    .orElseThrow(() ->
                                            AccountStore.authError(
                                                    404, "User " + name + " does not exist."));
                    AccountJson.write(user, accounts.roles(user), json);
                });
    }

    /** Creates a user, or changes its password or roles. */
    @PUT
    @Path("users/{name}")
    public Response putUser(
            @Context ContainerRequestContext request, @PathParam("name") String name) {
        Admin admin = authorizeChange(request);
        UserChange change = responses.readBody(request, AccountJson::parseUserChange);
        if (!change.name().equals(name)) {
            throw new HttpStatusException(400, "User JSON name does not match the name in the URL");
        }
        boolean hasGrantOrRevoke = !change.grant().isEmpty() || !change.revoke().isEmpty();
        boolean hasRoles = !orEmpty(change.roles()).isEmpty();
        if (hasGrantOrRevoke && hasRoles) {
            throw new HttpStatusException(400, "User JSON contains both roles and grant/revoke");
        }
        boolean isCreate = !hasGrantOrRevoke && (hasRoles || !accounts.hasUser(name));
        V2User user = isCreate ? createUser(change, admin) : updateUser(change, admin);
        // etcd responds with 200 instead of 201 if a new user is created with roles.
        int status = isCreate && !hasRoles ? 201 : 200;
        return responses.jsonLine(status, AccountJson.toChangeResponseJson(user));
    }

    private V2User createUser(UserChange change, Admin admin) {
        String name = change.name();
        if (change.password().isEmpty()) {
            throw AccountStore.authError(
                    400, "Cannot create user " + name + " with an empty password");
        }
        boolean isRoot = name.equals(V2Role.ROOT_NAME);
        List<String> roles = isRoot ? List.of(V2Role.ROOT_NAME) : change.roles();
        V2User user = new V2User(name, hashPassword(change.password()), roles);
        accounts.create(user, admin);
        return user;
    }

    private V2User updateUser(UserChange change, Admin admin) {
        boolean keepPassword = change.password().isEmpty();
        String hash = keepPassword ? "" : hashPassword(change.password());
        return accounts.updateUser(
                change.name(),
                currentUser -> {
                    List<String> roles = Grants.applyToUser(currentUser, change);
                    if (keepPassword && roles.equals(currentUser.roles())) {
                        throw AccountStore.authError(
                                400,
                                "User not updated. Use grant/revoke/password to update the user.");
                    }
                    return new V2User(
                            currentUser.name(), keepPassword ? currentUser.hash() : hash, roles);
                },
                admin);
    }

    private String hashPassword(String password) {
        byte[] hash = Base64.getDecoder().decode(passwords.hash(password));
        return new String(hash, StandardCharsets.US_ASCII);
    }

    /** Deletes a user. */
    @DELETE
    @Path("users/{name}")
    public Response deleteUser(
            @Context ContainerRequestContext request, @PathParam("name") String name) {
        accounts.deleteUser(name, authorizeChange(request));
        return responses.empty(200);
    }

    /** Lists the roles with their permissions. */
    @GET
    @Path("roles")
    public Response roles(@Context ContainerRequestContext request) {
        authorizer.authorizeAdmin(request);
        accounts.requireReadableRoles();
        return responses.jsonLine(
                request,
                json -> {
                    json.beginObject().name("roles").beginArray();
                    accounts.forEachRole(role -> AccountJson.write(role, json));
                    json.endArray().endObject();
                });
    }

    /** Returns the permissions of a role. */
    @GET
    @Path("roles/{name}")
    public Response role(@Context ContainerRequestContext request, @PathParam("name") String name) {
        authorizer.authorizeAdmin(request);
        return responses.jsonLine(
                request,
                json -> {
                    V2Role role =
                            accounts.role(name)
                                    .orElseThrow(() ->
                                            AccountStore.authError(
                                                    404, "Role " + name + " does not exist."));
                    AccountJson.write(role, json);
                });
    }

    /** Creates a role, or changes its permissions. */
    @PUT
    @Path("roles/{name}")
    public Response putRole(
            @Context ContainerRequestContext request, @PathParam("name") String name) {
        Admin admin = authorizeChange(request);
        RoleChange change = responses.readBody(request, AccountJson::parseRoleChange);
        if (!change.name().equals(name)) {
            throw new HttpStatusException(400, "Role JSON name does not match the name in the URL");
        }
        if (change.grant().isEmpty() && change.revoke().isEmpty()) {
            V2Role role =
                    new V2Role(name, change.permissions().read(), change.permissions().write());
            accounts.create(role, admin);
            return responses.jsonLine(201, AccountJson.toJson(role));
        }
        if (!change.permissions().isEmpty()) {
            throw new HttpStatusException(
                    400, "Role JSON contains both permissions and grant/revoke");
        }
        V2Role role =
                accounts.updateRole(
                        name, currentRole -> Grants.applyToRole(currentRole, change), admin);
        return responses.jsonLine(200, AccountJson.toJson(role));
    }

    /** Deletes a role. */
    @DELETE
    @Path("roles/{name}")
    public Response deleteRole(
            @Context ContainerRequestContext request, @PathParam("name") String name) {
        accounts.deleteRole(name, authorizeChange(request));
        return responses.empty(200);
    }

    private Admin authorizeChange(ContainerRequestContext request) {
        Caller caller = authorizer.authorizeAdmin(request);
        return new Admin(caller, backend.context(V2RequestContext.of(request)));
    }
}
