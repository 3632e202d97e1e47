package io.quorate.engine.v2;

import io.quorate.engine.calls.CallLimits;
import io.quorate.engine.calls.CallLimits.Asked;
import io.quorate.engine.calls.CallLimits.Use;
import io.quorate.engine.state.EtcdError;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;

/** Holds requests to the keys back that are over a limit; waits for changes are not among them. */
final class KeyLimits {
    private final Optional<CallLimits> limits;
    private final Replica replica;

    KeyLimits(Optional<CallLimits> limits, Replica replica) {
        this.limits = limits;
        this.replica = replica;
    }

    /**
     * Does the work of a request that was let in.
     *
     * @throws KeyFailure for one that waited in vain
     */
    KeyAnswer within(Call call, KeyRequest asked, Supplier<KeyAnswer> work) {
        if (limits.isEmpty()) return work.get();
        Asked measures = new Measures(replica, call.user(), asked);
        try (Use use = limits.get().begin(measures).orElseThrow(KeyLimits::refusal)) {
            KeyAnswer answer = work.get();
            use.answered(answer.json().length());
            return answer;
        }
    }

    private record Measures(Replica replica, String user, KeyRequest asked) implements Asked {
        @Override
        public boolean hasRole(String role) {
            return replica.node().state().auth().hasRole(user, role);
        }

        @Override
        public boolean touches(byte[] prefix) {
            return asked.key().startsWith(new String(prefix, StandardCharsets.UTF_8));
        }

        @Override
        public long bytes() {
            return asked.key().length() + asked.value().length();
        }
    }

    /** As a member that has too much to do says it by itself. */
    private static KeyFailure refusal() {
        return KeyFailure.request(RequestError.RAFT, EtcdError.TOO_MANY_REQUESTS.text());
    }
}
