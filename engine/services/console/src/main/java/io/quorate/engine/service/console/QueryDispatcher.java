package io.quorate.engine.service.console;

import io.grpc.Grpc;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HttpRequest;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.ConsoleUser;
import io.quorate.engine.service.console.query.JsonEncoder;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.service.console.query.QueryThrottle;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.ClientInfo;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.spi.audit.AuditRecord;

import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** Runs console queries with authentication, rate limiting and audit logging. Thread-safe. */
final class QueryDispatcher {
    private final ExtensionHost host;
    private final InstantSource clock;
    private final QueryThrottle throttle =
            new QueryThrottle(System::nanoTime, LockSupport::parkNanos);

    QueryDispatcher(ExtensionHost host, InstantSource clock) {
        this.host = host;
        this.clock = clock;
    }

    /**
     * Runs a query.
     *
     * @param cancelled whether the browser has abandoned the request
     * @param reserveMemory see {@link QueryBudget#chargeMemory}
     * @return the JSON response body
     * @throws ConsoleException for any failure other than an internal error
     */
    byte[] dispatch(
            QueryHandler handler,
            HttpRequest request,
            QueryArguments arguments,
            BooleanSupplier cancelled,
            LongConsumer reserveMemory) {
        Caller caller = Caller.ANONYMOUS;
        try (QueryBudget budget = new QueryBudget(throttle, cancelled, reserveMemory)) {
            caller = authenticate(request);
            AuthState auth = auth();
            auth.requireUser(caller);
            if (handler.requiresCurrentAuthRevision()) auth.requireCurrentRevision(caller);
            byte[] response =
                    executeWithLimits(
                            handler,
                            new QueryContext(arguments, new ConsoleUser(caller, auth), budget));
            // The user may have lost a permission, or auth may have been enabled, while the query
            // ran.
            if (auth().enabled() && (!auth.enabled() || auth().revision() != auth.revision())) {
                throw new ConsoleException(
                        409, "users or roles changed during the request; try again");
            }
            audit(request, arguments, caller, 200, "");
            return response;
        } catch (RuntimeException e) {
            ConsoleException consoleError =
                    switch (e instanceof CompletionException ? e.getCause() : e) {
                        case ConsoleException consoleException -> consoleException;
                        case EtcdException etcdException ->
                                ConsoleException.of(etcdException.error());
                        case null, default -> throw e;
                    };
            audit(request, arguments, caller, consoleError.status, consoleError.getMessage());
            throw consoleError;
        }
    }

    MemoryPool responsesPool() {
        return host.node().memory().responses();
    }

    private AuthState auth() {
        return host.node().state().auth();
    }

    /**
     * Authenticates by token only. Client certificates are ignored, because a browser presents them
     * for requests from any site.
     */
    private Caller authenticate(HttpRequest request) {
        String token = request.header("authorization");
        if (!auth().enabled() || token.isEmpty()) return Caller.ANONYMOUS;
        return host.node().authentication().resolveCaller(token).join();
    }

    private byte[] executeWithLimits(QueryHandler handler, QueryContext context) {
        Optional<RequestLimiter> limiter = host.policies().limits();
        if (limiter.isEmpty()) return JsonEncoder.encode(handler.execute(context));
        var request = new QueryRequestInfo(context.user(), context.arguments());
        try (var permit =
                limiter.get()
                        .acquire(request)
                        .orElseThrow(EtcdError.TOO_MANY_REQUESTS::exception)) {
            byte[] response = JsonEncoder.encode(handler.execute(context));
            permit.recordResponse(response.length);
            return response;
        }
    }

    /** Audits a query. Search terms are omitted, because they may be part of a value. */
    private void audit(
            HttpRequest request,
            QueryArguments arguments,
            Caller caller,
            int status,
            String error) {
        Optional<AuditTrail> trail = host.policies().audit();
        if (trail.isEmpty() || !trail.get().shouldAudit(false, status == 401 || status == 403)) {
            return;
        }
        AuditTargets targets = new AuditTargets();
        if (arguments.key().length > 0) targets.addKey(arguments.key());
        ClientInfo client =
                ClientInfo.of(
                        request.attributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        request.attributes().get(ConnectionAttributes.CERTIFICATES));
        var record =
                new AuditRecord(
                        clock.instant().truncatedTo(ChronoUnit.MILLIS),
                        caller.user(),
                        client.certificate(),
                        client.address(),
                        "POST " + request.path(),
                        targets.targets(),
                        targets.omittedCount(),
                        0,
                        Integer.toString(status),
                        error);
        trail.get().add(record);
    }

    private record QueryRequestInfo(ConsoleUser consoleUser, QueryArguments arguments)
            implements RequestLimiter.RequestInfo {
        @Override
        public String user() {
            return consoleUser.caller().user();
        }

        @Override
        public boolean hasRole(String role) {
            return consoleUser.auth().rolesOf(consoleUser.caller()).contains(role);
        }

        @Override
        public boolean touchesPrefix(byte[] prefix) {
            return KeySpan.prefix(prefix).contains(arguments.key());
        }

        @Override
        public long bytes() {
            return arguments.key().length;
        }
    }
}
