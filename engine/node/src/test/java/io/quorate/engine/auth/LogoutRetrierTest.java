package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

class LogoutRetrierTest {
    private final List<Command> proposed = new ArrayList<>();
    private CompletableFuture<?> outcome = new CompletableFuture<>();
    private boolean hasLeader;
    private final LogoutRetrier retrier =
            new LogoutRetrier(
                    () -> hasLeader,
                    command -> {
                        proposed.add(command);
                        return outcome;
                    });

    @Test
    void logoutsAreProposedOneAtATimeUntilEachIsApplied() {
        retrier.add(logout(1));
        retrier.add(logout(2));
        tick(3);
        assertEquals(List.of(), proposed);

        hasLeader = true;
        tick(3);
        assertEquals(List.of(logout(1)), proposed);

        outcome.completeExceptionally(EtcdError.TIMEOUT.exception());
        outcome = CompletableFuture.completedFuture(null);
        tick(3);
        assertEquals(List.of(logout(1), logout(1), logout(2)), proposed);
    }

    @Test
    void pendingLogoutsAreBounded() {
        for (int i = 0; i <= LogoutRetrier.MAX_PENDING; i++) retrier.add(logout(i));
        hasLeader = true;
        outcome.complete(null);
        tick(LogoutRetrier.MAX_PENDING + 1);
        assertEquals(LogoutRetrier.MAX_PENDING, proposed.size());
    }

    private void tick(int count) {
        for (int i = 0; i < count; i++) retrier.tick();
    }

    private static AuthCommand.Logout logout(int id) {
        return new AuthCommand.Logout("u", "token" + id, 0, 0);
    }
}
