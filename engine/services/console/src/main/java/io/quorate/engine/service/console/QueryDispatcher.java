package io.quorate.engine.service.console;

import io.quorate.api.common.memory.MemoryPool;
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
import io.quorate.engine.service.pipeline.AuditEvent;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;

import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** Runs console queries through the request pipeline. Thread-safe. */
final class QueryDispatcher {
    private final ExtensionHost host;

    private final QueryThrottle throttle =
            new QueryThrottle(System::nanoTime, LockSupport::parkNanos);

    QueryDispatcher(ExtensionHost host) {
        this.host = host;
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
        // Client certificates are ignored, because a browser presents them for requests from any
        // site.
        var credentials = Credentials.ofToken(request.header("authorization"));
        RequestContext context =
                host.pipeline().begin(request.attributes(), credentials, cancelled, null);
        try (context;
                QueryBudget budget = new QueryBudget(throttle, cancelled, reserveMemory)) {
            Caller caller = context.authenticate();
            AuthState auth = context.authState();
            auth.requireUser(caller);
            if (handler.requiresCurrentAuthRevision()) auth.requireCurrentRevision(caller);
            if (!context.tryPassRateLimits(() -> cost(arguments.key()))) {
                throw EtcdError.TOO_MANY_REQUESTS.exception();
            }
            var query = new QueryContext(arguments, new ConsoleUser(caller, auth), budget, context);
            byte[] response = JsonEncoder.encode(handler.execute(query));
            context.chargeResponse(response.length);
            // The user may have lost a permission, or auth may have been enabled, while the query
            // ran.
            if (!handler.isWrite()
                    && context.authState().enabled()
                    && (!auth.enabled() || context.authState().revision() != auth.revision())) {
                throw new ConsoleException(
                        409, "users or roles changed during the request; try again");
            }
            audit(context, handler, request, arguments, 200, "");
            return response;
        } catch (RuntimeException e) {
            ConsoleException consoleError =
                    switch (e instanceof CompletionException ? e.getCause() : e) {
                        case ConsoleException consoleException -> consoleException;
                        case EtcdException etcdException -> ConsoleException.of(etcdException);
                        case null, default -> throw e;
                    };
            audit(
                    context,
                    handler,
                    request,
                    arguments,
                    consoleError.status,
                    consoleError.getMessage());
            throw consoleError;
        }
    }

    MemoryPool responsesPool() {
        return host.node().memory().responses();
    }

    private static RequestLimiter.Cost cost(byte[] key) {
        return new RequestLimiter.Cost(
                key.length,
                prefix -> KeySpan.prefix(prefix).contains(key),
                /* hasPriority= */ false);
    }

    /** Audits a query. Search terms are omitted, because they may be part of a value. */
    private static void audit(
            RequestContext context,
            QueryHandler handler,
            HttpRequest request,
            QueryArguments arguments,
            int status,
            String error) {
        context.audit(
                handler.isWrite(),
                status == 401 || status == 403,
                () -> {
                    var targets = new AuditTargets();
                    if (arguments.key().length > 0) targets.addKey(arguments.key());
                    handler.addAuditTargets(arguments, targets);
                    return new AuditEvent(
                            "POST " + request.path(), targets, 0, Integer.toString(status), error);
                });
    }
}
