package io.quorate.engine.state.auth;

import static io.quorate.engine.state.Requests.EMPTY;
import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Permission;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

final class CommandAuthorizerTest {
    private static final long FORBIDDEN_LEASE = 9;

    private final List<Long> visitedLeases = new ArrayList<>();
    private final CommandAuthorizer authorizer =
            new CommandAuthorizer(authState(), new Caller("user", 1), this::leaseKeys);

    @Test
    void visitsEachLeaseOncePerCommand() {
        Command.Op nested = txn(List.of(), List.of(putWith(1)), List.of(putWith(2)));
        Command.Txn txn = txn(List.of(), List.of(putWith(1), nested), List.of(putWith(2)));
        authorizer.require(txn);
        authorizer.require(txn);
        assertEquals(List.of(1L, 2L, 1L, 2L), visitedLeases);
    }

    @Test
    void rejectsForbiddenLeaseAfterPermittedOne() {
        Command.Txn txn = txn(List.of(), List.of(putWith(1)), List.of(putWith(FORBIDDEN_LEASE)));
        var denied = assertThrows(EtcdException.class, () -> authorizer.require(txn));
        assertEquals(EtcdError.PERMISSION_DENIED, denied.error());
    }

    private List<byte[]> leaseKeys(long lease) {
        visitedLeases.add(lease);
        return List.of(bytes(lease == FORBIDDEN_LEASE ? "b" : "a"));
    }

    private static Command.Op putWith(long lease) {
        return new Command.Put(bytes("a"), EMPTY, lease);
    }

    private static AuthState authState() {
        var user = new User("user", EMPTY, List.of("role"), true, true);
        var role =
                new Role("role", List.of(new Permission(Permission.READWRITE, bytes("a"), EMPTY)));
        return new AuthState(true, 1, Map.of("user", user), Map.of("role", role));
    }
}
