package io.quorate.engine.service.v2.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.v2.V2Member;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.v2store.V2Command;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Tests that concurrent requests do not each hold a parsed copy of a large account. */
@Timeout(60)
final class AccountStoreTest {
    private static final List<String> MANY_NAMES = Collections.nCopies(5000, "name");

    @AutoClose private final V2Member member = new V2Member();
    private final Pipeline pipeline = new Pipeline(member.node.api(), RequestPolicies.NONE);
    private final V2Backend backend = new V2Backend(member.node.api(), pipeline, member.wallClock);
    private final AccountStore.Admin admin =
            new AccountStore.Admin(Caller.ANONYMOUS, pipeline.beginInternal());
    private final AccountStore accounts = new AccountStore(backend);

    @BeforeEach
    void createAccounts() {
        accounts.create(new V2Role("guest", MANY_NAMES, List.of()), admin);
        accounts.create(new V2User("small", "hash", List.of("root")), admin);
        accounts.create(new V2User("large", "hash", MANY_NAMES), admin);
        accounts.create(new V2User("largeRole", "hash", List.of("guest")), admin);
    }

    @Test
    void largeAccountsAreAuthorizedOneAtATime() throws Exception {
        assertSerialized(pause -> accounts.testGuestRoles(roles -> pause.getAsBoolean()));
        for (String user : List.of("large", "largeRole")) {
            assertSerialized(
                    pause -> accounts.testActiveRoles(user, "hash", roles -> pause.getAsBoolean()));
        }
    }

    @Test
    void accountsAreUpdatedOneAtATime() throws Exception {
        assertSerialized(pause ->
                accounts.updateRole(
                        "guest", role -> pause.getAsBoolean() ? role : V2Role.GUEST, admin));
    }

    @Test
    void accountAboveSizeLimitCanShrinkButNotGrow() {
        String json = AccountJson.toJson(roleWithPatterns(20_000));
        backend.propose(
                new V2Command.Set("/2/roles/big", json, false, 0, false, 1),
                admin.caller(),
                admin.context());

        accounts.updateRole("big", role -> roleWithPatterns(19_999), admin);

        assertThrows(
                HttpStatusException.class,
                () -> accounts.updateRole("big", role -> roleWithPatterns(20_000), admin));
        assertEquals(19_999, accounts.role("big").orElseThrow().read().size());
    }

    private static V2Role roleWithPatterns(int count) {
        return new V2Role("big", Collections.nCopies(count, "/key"), List.of());
    }

    @Test
    void userWhosePasswordHasChangedIsNotAuthorized() {
        assertFalse(accounts.testActiveRoles("small", "previous hash", roles -> true));
    }

    /** Runs two requests that pause while they hold an account, and one for a small account. */
    private void assertSerialized(Consumer<BooleanSupplier> request) throws Exception {
        var entered = new Semaphore(0);
        var resume = new Semaphore(0);
        var holders = new AtomicInteger();
        BooleanSupplier pause =
                () -> {
                    holders.incrementAndGet();
                    entered.release();
                    resume.acquireUninterruptibly();
                    return true;
                };
        var first = new FutureTask<>(() -> request.accept(pause), true);
        var second = new FutureTask<>(() -> request.accept(pause), true);
        Thread.startVirtualThread(first);
        entered.acquire();
        Thread waiter = Thread.startVirtualThread(second);
        Wait.until(() -> waiter.getState() == Thread.State.TIMED_WAITING || holders.get() != 1);

        int concurrentHolders = holders.get();
        assertTrue(accounts.testActiveRoles("small", "hash", roles -> roles.count() == 1));
        resume.release(2);

        assertEquals(1, concurrentHolders);
        assertTrue(first.get() && second.get());
    }
}
