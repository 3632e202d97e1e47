package io.quorate.spi.authentication;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.plugin.Stable;

/** The outcome of {@link Authenticator#authenticate}. */
@Stable(since = "1.0")
public sealed interface Decision {
    /** The credentials are valid. */
    record Accept(Identity identity) implements Decision {
        public Accept {
            requireNonNull(identity, "identity");
        }
    }

    /**
     * The credentials are meant for this plugin, but grant no access. The server asks no further
     * plugin.
     *
     * @param reason written to the member's log, and never sent to the client
     */
    record Reject(String reason) implements Decision {
        public Reject {
            requireNonNull(reason, "reason");
        }
    }

    /**
     * The credentials are not meant for this plugin. The server asks the next plugin, and denies
     * the request if there is none.
     */
    record Abstain() implements Decision {}
}
