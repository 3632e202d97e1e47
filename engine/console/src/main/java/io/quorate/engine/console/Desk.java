package io.quorate.engine.console;

import io.grpc.Grpc;
import io.quorate.api.grpc.GrpcPeer;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.engine.calls.AuditTrail;
import io.quorate.engine.calls.CallLimits;
import io.quorate.engine.calls.Client;
import io.quorate.engine.calls.Targets;
import io.quorate.engine.front.Host;
import io.quorate.engine.state.AuthState;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.KeySpan;
import io.quorate.spi.audit.AuditRecord;

import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** What holds for every question: it has a user, it is limited, and it is audited. Thread-safe. */
final class Desk {
    private final Host host;
    private final InstantSource clock;
    private final SlowLane lane = new SlowLane(System::nanoTime, LockSupport::parkNanos);

    Desk(Host host, InstantSource clock) {
        this.host = host;
        this.clock = clock;
    }

    /**
     * @param gone whether the page has given the question up
     * @return JSON
     * @throws Refusal for all that is no fault of the member
     */
    byte[] answer(
            Question question, HttpRequest request, Arguments arguments, BooleanSupplier gone) {
        Caller caller = Caller.NOBODY;
        try (Effort effort = new Effort(lane, gone)) {
            caller = caller(request);
            AuthState auth = auth();
            auth.requireUser(caller);
            auth.requireCurrent(caller);
            byte[] answer =
                    limited(question, new Inquiry(arguments, new Viewer(caller, auth), effort));
            // The user may have lost a right meanwhile, or auth may have been switched on.
            if (auth().enabled() && (!auth.enabled() || auth().revision() != auth.revision())) {
                throw new Refusal(409, "users or roles have just changed; ask again");
            }
            audit(request, arguments, caller, 200, "");
            return answer;
        } catch (RuntimeException e) {
            Refusal refusal =
                    switch (e instanceof CompletionException ? e.getCause() : e) {
                        case Refusal own -> own;
                        case EtcdException etcd -> Refusal.of(etcd.error());
                        default -> throw e;
                    };
            audit(request, arguments, caller, refusal.status, refusal.getMessage());
            throw refusal;
        }
    }

    private AuthState auth() {
        return host.node().state().auth();
    }

    /** A certificate names no user here: a browser shows it whichever page is calling. */
    private Caller caller(HttpRequest request) {
        String token = request.header("authorization");
        if (!auth().enabled() || token.isEmpty()) return Caller.NOBODY;
        return host.node().authentication().caller(token).join();
    }

    private byte[] limited(Question question, Inquiry inquiry) {
        Optional<CallLimits> limits = host.oversight().limits();
        if (limits.isEmpty()) return Json.of(question.answer(inquiry));
        var asked = new Asked(inquiry.viewer(), inquiry.arguments());
        try (var use =
                limits.get().begin(asked).orElseThrow(EtcdError.TOO_MANY_REQUESTS::exception)) {
            byte[] answer = Json.of(question.answer(inquiry));
            use.answered(answer.length);
            return answer;
        }
    }

    /** What was searched for is left out: it may be a part of a value. */
    private void audit(
            HttpRequest request, Arguments arguments, Caller caller, int status, String error) {
        Optional<AuditTrail> trail = host.oversight().audit();
        if (trail.isEmpty() || !trail.get().wants(false, status == 401 || status == 403)) return;
        Targets targets = new Targets();
        if (arguments.key().length > 0) targets.key(arguments.key());
        Client client =
                Client.of(
                        request.attributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        request.attributes().get(GrpcPeer.CERTIFICATES));
        var call =
                new AuditRecord(
                        clock.instant().truncatedTo(ChronoUnit.MILLIS),
                        caller.user(),
                        client.certificate(),
                        client.address(),
                        "POST " + request.path(),
                        targets.list(),
                        targets.further(),
                        0,
                        Integer.toString(status),
                        error);
        trail.get().add(call);
    }

    private record Asked(Viewer viewer, Arguments arguments) implements CallLimits.Asked {
        @Override
        public String user() {
            return viewer.caller().user();
        }

        @Override
        public boolean hasRole(String role) {
            return viewer.auth().hasRole(user(), role);
        }

        @Override
        public boolean touches(byte[] prefix) {
            return KeySpan.prefix(prefix).holds(arguments.key());
        }

        @Override
        public long bytes() {
            return arguments.key().length;
        }
    }
}
