package io.quorate.api.http.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Attributes;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HttpRequest;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Tests the allowance with the shares of a member in 512 MiB, and a manual clock. */
final class UnauthenticatedAllowanceTest {
    private static final int CONNECTION_BYTES = 15 << 10;
    private static final int REQUEST_BYTES = 8 << 10;
    private static final int UPLOAD_BYTES = 3_600_000;

    private final MemoryBudget budget = MemoryBudget.ofHeap(327 << 20);
    private final List<Client> clients = new ArrayList<>();
    private boolean authEnabled = true;
    private long nowNanos;

    private final ServerMemory memory =
            new ServerMemory(
                    budget,
                    new ServerMemory.RequestClassifier() {},
                    new ServerMemory.Authenticator() {
                        @Override
                        public boolean isEnabled() {
                            return authEnabled;
                        }

                        @Override
                        public boolean isLogin(String target) {
                            return target.equals("/login");
                        }
                    },
                    () -> nowNanos);
    private final UnauthenticatedAllowance allowance = memory.unauthenticated();

    @AfterEach
    void disconnectingReleasesAllMemory() {
        clients.forEach(Client::disconnect);
        budget.pools().forEach(pool -> assertEquals(0, pool.usedBytes(), pool.name()));
        // No turn has leaked either.
        assertTrue(new Client().upload(budget.requests().capacityBytes()).reservedBytes() > 0);
    }

    @Test
    void silentConnectionsAreEvictedOldestFirstAndLeaveHalfOfThePool() {
        Client established = new Client();
        established.account.markAuthenticated();
        for (int i = 0; i < 12_000; i++) {
            if (!allowance.tryMakeRoom()) {
                pass(UnauthenticatedAllowance.CONNECTION_GRACE);
                assertTrue(allowance.tryMakeRoom());
            }
            new Client();
            assertTrue(
                    budget.connections().usedBytes() < budget.connections().capacityBytes() * 0.51);
        }

        assertFalse(established.closed);
        int evictions = (int) budget.connections().rejectionCount();
        assertTrue(clients.get(evictions).closed);
        assertFalse(clients.get(evictions + 1).closed);
    }

    @Test
    void gracePeriodIsShortOnlyDuringAFlood() {
        assertGrace(UnauthenticatedAllowance.CONNECTION_GRACE);
        assertGrace(UnauthenticatedAllowance.FLOOD_GRACE);
        pass(UnauthenticatedAllowance.FLOOD_TIMEOUT);
        assertGrace(UnauthenticatedAllowance.CONNECTION_GRACE);
    }

    private void assertGrace(Duration grace) {
        while (allowance.tryMakeRoom()) new Client();
        pass(grace.minusNanos(1));
        assertFalse(allowance.tryMakeRoom());
        pass(Duration.ofNanos(1));
        assertTrue(allowance.tryMakeRoom());
        clients.forEach(Client::disconnect);
    }

    @Test
    void burstOfLoginsQueuesWithoutEvictingEvenASlowClient() {
        Client slow = new Client();
        while (allowance.tryMakeRoom()) new Client().request("/login").markComplete();
        assertTrue(clients.size() > 1_000);

        pass(Duration.ofMinutes(1));
        assertFalse(allowance.tryMakeRoom());
        assertFalse(slow.closed);
        assertEquals(0, budget.connections().rejectionCount());
    }

    @Test
    void onlyACompleteAndUnansweredLoginProtectsItsConnection() {
        Client waiting = new Client();
        waiting.request("/login").markComplete();
        Client incomplete = new Client();
        incomplete.request("/login");
        Client anonymous = new Client();
        anonymous.request("/put").markComplete();
        Client answered = new Client();
        RequestMemory login = answered.request("/login");
        login.markComplete();
        login.cancel();

        pass(UnauthenticatedAllowance.CONNECTION_GRACE);
        for (int i = 0; i < clients.size(); i++) allowance.evictOldestOf(this);

        assertEquals(
                List.of(false, true, true, true),
                clients.stream().map(client -> client.closed).toList());
    }

    @Test
    void onlyTheFirstVerificationOfCredentialsProtectsItsConnection() {
        Client client = new Client();
        var head = new HttpRequest("POST", "/put", List.of(), Attributes.EMPTY);
        Runnable first = client.account.tryBeginVerification(head);
        pass(UnauthenticatedAllowance.CONNECTION_GRACE);
        allowance.evictOldestOf(this);
        assertFalse(client.closed);

        first.run();
        assertNotNull(client.account.tryBeginVerification(head));
        pass(UnauthenticatedAllowance.CONNECTION_GRACE);
        allowance.evictOldestOf(this);
        assertTrue(client.closed);
    }

    @Test
    void oneConnectionCannotFillThePoolWithRequests() {
        Client greedy = new Client();
        while (greedy.tryRequest("/put") != null) {
            assertTrue(
                    budget.connections().usedBytes() < budget.connections().capacityBytes() * 0.76);
        }
        assertTrue(allowance.tryMakeRoom());
        assertNotNull(new Client().tryRequest("/login"));
        assertNull(greedy.tryRequest("/put"));
    }

    @Test
    void authenticatedUploadDoesNotWaitForStalledOnes() {
        for (int i = 0; i < 1_000; i++) new Client().upload(UPLOAD_BYTES);
        Client client = new Client();
        RequestMemory upload = client.upload(UPLOAD_BYTES);
        assertTrue(upload.isWaiting());

        client.account.markAuthenticated();
        assertEquals(UPLOAD_BYTES, upload.reservedBytes());
        assertEquals(UPLOAD_BYTES, client.upload(UPLOAD_BYTES).reservedBytes());
    }

    @Test
    void newUploadOvertakesTheBacklogAndKeepsItsTurnWhileItProgresses() {
        authEnabled = false;
        for (int i = 0; i < 1_000; i++) new Client().upload(UPLOAD_BYTES);
        Client client = new Client();
        RequestMemory upload = client.upload(UPLOAD_BYTES);

        pass(UnauthenticatedAllowance.UPLOAD_GRACE);
        assertEquals(UPLOAD_BYTES, upload.reservedBytes());

        Client trickling = clients.get(999);
        for (int i = 0; i < 3; i++) {
            client.account.recordReceived(UPLOAD_BYTES / 16);
            trickling.account.recordReceived(100);
            pass(Duration.ofSeconds(1));
        }
        assertTrue(trickling.closed);
        assertFalse(client.closed);

        upload.markComplete();
        assertTrue(client.account.isAuthenticated());
    }

    @Test
    void stalledUploadIsKeptWhileNoRequestWaits() {
        Client client = new Client();
        client.upload(UPLOAD_BYTES);
        pass(Duration.ofMinutes(1));
        assertFalse(client.closed);
    }

    @Test
    void evictionWithdrawsAWaitingReservationAndIsFinal() {
        budget.requests().forceAcquire(budget.requests().capacityBytes());
        ConnectionMemory account = new ConnectionMemory(memory);
        account.markUnauthenticated(0, this, () -> {});
        var inPool = account.reserve(budget.requests().capacityBytes());
        var inBacklog = account.reserve(UPLOAD_BYTES);

        pass(UnauthenticatedAllowance.CONNECTION_GRACE);
        allowance.evictOldestOf(this);
        account.markAuthenticated();

        assertTrue(inPool.isCancelled() && inBacklog.isCancelled());
        assertFalse(account.isAuthenticated());
        budget.requests().release(budget.requests().capacityBytes());
    }

    private void pass(Duration duration) {
        nowNanos += duration.toNanos();
        allowance.evictStalled();
    }

    private final class Client {
        private final ConnectionMemory account = new ConnectionMemory(memory);
        private final List<RequestMemory> requests = new ArrayList<>();
        private boolean closed;

        Client() {
            budget.connections().forceAcquire(CONNECTION_BYTES);
            account.markUnauthenticated(
                    CONNECTION_BYTES, UnauthenticatedAllowanceTest.this, this::disconnect);
            clients.add(this);
        }

        RequestMemory tryRequest(String target) {
            RequestMemory request = RequestMemory.tryAdmit(account, target, REQUEST_BYTES);
            if (request != null) requests.add(request);
            return request;
        }

        RequestMemory request(String target) {
            RequestMemory request = tryRequest(target);
            assertNotNull(request);
            return request;
        }

        RequestMemory upload(long bytes) {
            RequestMemory request = request("/put");
            request.reserveAsync(bytes, () -> {}, Runnable::run);
            return request;
        }

        void disconnect() {
            if (closed) return;
            closed = true;
            for (RequestMemory request : requests) {
                request.release();
                request.release();
            }
            account.close();
            budget.connections().release(CONNECTION_BYTES);
        }
    }
}
