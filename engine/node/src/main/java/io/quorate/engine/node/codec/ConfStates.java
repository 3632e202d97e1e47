package io.quorate.engine.node.codec;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

import java.util.ArrayList;
import java.util.List;

/** Derives Raft's {@link ConfState} from the members in the state machine. */
public final class ConfStates {
    private ConfStates() {}

    public static ConfState of(ReadView view) {
        List<Member> members = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS, null, null, false)) {
            while (cursor.next()) {
                members.add(MemberJson.read(cursor.value()));
            }
        }
        return of(members);
    }

    public static ConfState of(List<Member> members) {
        return new ConfState(
                members.stream().filter(m -> !m.learner()).map(Member::id).toList(),
                members.stream().filter(Member::learner).map(Member::id).toList(),
                List.of(),
                List.of(),
                false);
    }
}
