package io.quorate.engine.v2;

import io.quorate.engine.state.Caller;
import io.quorate.engine.tree.Change;
import io.quorate.engine.tree.TreeAnswer;
import io.quorate.engine.tree.TreeAnswer.Found;
import io.quorate.engine.tree.TreeAnswer.Refusal;
import io.quorate.engine.tree.TreeCommand;

/**
 * Reads, changes and watches keys within a client's rights and limits, for {@link KeysResource} and
 * {@link KeyShortcut} alike. Each method throws a {@link KeyFailure} for what it refuses. Any
 * thread that may block.
 */
final class Keys {
    private final Replica replica;
    private final Access access;
    private final KeyLimits limits;

    Keys(Replica replica, Access access, KeyLimits limits) {
        this.replica = replica;
        this.access = access;
        this.limits = limits;
    }

    KeyAnswer read(Call call, KeyRequest asked) {
        access.toKey(call, asked, false);
        return limits.within(call, asked, () -> find(asked));
    }

    private KeyAnswer find(KeyRequest asked) {
        if (asked.quorum()) replica.catchUp();
        return switch (replica.tree().get(asked.path())) {
            case Found found ->
                    new KeyAnswer(
                            200,
                            found.index(),
                            KeyJson.found(found, asked.recursive(), asked.time()));
            case Refusal refusal -> throw KeyFailure.of(refusal);
        };
    }

    WatchBody watch(Call call, KeyRequest asked) {
        access.toKey(call, asked, false);
        return WatchBody.begin(replica.tree(), asked, access.whileOpen(call, asked));
    }

    KeyAnswer change(Call call, KeyRequest asked, TreeCommand command) {
        Caller caller = access.toKey(call, asked, true);
        return limits.within(call, asked, () -> answer(asked, replica.apply(command, caller)));
    }

    private static KeyAnswer answer(KeyRequest asked, TreeAnswer answer) {
        return switch (answer) {
            case Change change -> {
                // A removal is always told whole.
                boolean brief = asked.brief() && change.node() != null;
                int status = change.isCreation() ? 201 : 200;
                yield new KeyAnswer(status, change.index(), KeyJson.change(change, brief));
            }
            case Refusal refusal -> throw KeyFailure.of(refusal);
            case TreeAnswer other -> throw new IllegalStateException("answered by " + other);
        };
    }
}
