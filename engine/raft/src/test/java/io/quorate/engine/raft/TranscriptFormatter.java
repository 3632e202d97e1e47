package io.quorate.engine.raft;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.Snapshot;

import java.util.List;
import java.util.stream.Collectors;

/** Formats Raft types as they appear in transcripts. */
final class TranscriptFormatter {
    private TranscriptFormatter() {}

    static String formatReady(Ready ready) {
        var text = new StringBuilder();
        if (ready.softState() != null) {
            text.append("Lead:").append(ready.softState().leader());
            text.append(" State:").append(formatRole(ready.softState().role())).append('\n');
        }
        if (ready.hardState() != null) {
            text.append("HardState ").append(formatHardState(ready.hardState())).append('\n');
        }
        if (!ready.readStates().isEmpty()) {
            text.append("ReadStates ").append(formatReadStates(ready.readStates())).append('\n');
        }
        if (!ready.entries().isEmpty()) {
            text.append("Entries:\n").append(formatEntries(ready.entries()));
        }
        if (ready.snapshot() != null) {
            text.append("Snapshot ").append(formatSnapshot(ready.snapshot())).append('\n');
        }
        if (!ready.committedEntries().isEmpty()) {
            text.append("CommittedEntries:\n").append(formatEntries(ready.committedEntries()));
        }
        if (!ready.messages().isEmpty()) {
            text.append("Messages:\n");
            ready.messages().forEach(message -> text.append(formatMessage(message)).append('\n'));
        }
        if (text.isEmpty()) return "<empty Ready>";
        return "Ready MustSync=" + ready.mustSync() + ":\n" + text;
    }

    static String formatRole(RaftRole role) {
        return switch (role) {
            case FOLLOWER -> "StateFollower";
            case PRE_CANDIDATE -> "StatePreCandidate";
            case CANDIDATE -> "StateCandidate";
            case LEADER -> "StateLeader";
        };
    }

    private static String formatHardState(HardState state) {
        var vote = state.vote() == 0 ? "" : " Vote:" + state.vote();
        return "Term:" + state.term() + vote + " Commit:" + state.commit();
    }

    private static String formatReadStates(List<ReadState> states) {
        return states.stream()
                .map(state -> "{" + state.index() + " " + formatBytes(state.context()) + "}")
                .collect(Collectors.joining(" ", "[", "]"));
    }

    private static String formatBytes(byte[] data) {
        var text = new StringBuilder("[");
        for (byte b : data) {
            if (text.length() > 1) text.append(' ');
            text.append(b & 0xff);
        }
        return text.append(']').toString();
    }

    private static String formatSnapshot(Snapshot snapshot) {
        return "Index:%d Term:%d ConfState:%s"
                .formatted(snapshot.index(), snapshot.term(), formatConfState(snapshot.conf()));
    }

    private static String formatConfState(ConfState conf) {
        return "Voters:%s VotersOutgoing:%s Learners:%s LearnersNext:%s AutoLeave:%s"
                .formatted(
                        formatIds(conf.voters()),
                        formatIds(conf.votersOutgoing()),
                        formatIds(conf.learners()),
                        formatIds(conf.learnersNext()),
                        conf.autoLeave());
    }

    private static String formatIds(List<Long> ids) {
        return ids.stream().map(Long::toUnsignedString).collect(Collectors.joining(" ", "[", "]"));
    }

    static String formatMessage(Message m) {
        return formatMessage("", m);
    }

    private static String formatMessage(String indent, Message m) {
        var text = new StringBuilder(indent);
        text.append(formatTarget(m.from())).append("->").append(formatTarget(m.to()));
        text.append(' ').append(m.type().wireName()).append(" Term:").append(m.term());
        text.append(" Log:").append(m.logTerm()).append('/').append(m.index());
        if (m.reject()) text.append(" Rejected (Hint: ").append(m.rejectHint()).append(')');
        if (m.commit() != 0) text.append(" Commit:").append(m.commit());
        if (m.vote() != 0) text.append(" Vote:").append(m.vote());
        if (m.entries().size() == 1) {
            text.append(" Entries:[").append(formatEntry(m.entries().getFirst())).append(']');
        } else if (!m.entries().isEmpty()) {
            text.append(" Entries:[");
            for (var entry : m.entries()) {
                text.append('\n').append(indent).append("  ").append(formatEntry(entry));
            }
            text.append('\n').append(indent).append(']');
        }
        if (m.snapshot() != null && !m.snapshot().isEmpty()) {
            text.append('\n')
                    .append(indent)
                    .append("  Snapshot: ")
                    .append(formatSnapshot(m.snapshot()));
        }
        if (!m.responses().isEmpty()) {
            text.append(" Responses:[");
            for (var response : m.responses()) {
                text.append('\n').append(formatMessage(indent + "  ", response));
            }
            text.append('\n').append(indent).append(']');
        }
        return text.toString();
    }

    private static String formatTarget(long id) {
        if (id == 0) return "None";
        if (id == RawNode.APPEND_THREAD) return "AppendThread";
        if (id == RawNode.APPLY_THREAD) return "ApplyThread";
        return Long.toHexString(id);
    }

    static String formatEntries(List<Entry> entries) {
        return entries.stream()
                .map(entry -> formatEntry(entry) + "\n")
                .collect(Collectors.joining());
    }

    private static String formatEntry(Entry entry) {
        var content =
                switch (entry.type()) {
                    case NORMAL -> quoted(entry.data());
                    case CONF_CHANGE, CONF_CHANGE_V2 ->
                            ConfChangeCodec.decode(entry).steps().stream()
                                    .map(TranscriptFormatter::formatStep)
                                    .collect(Collectors.joining(" "));
                };
        var type =
                switch (entry.type()) {
                    case NORMAL -> "EntryNormal";
                    case CONF_CHANGE -> "EntryConfChange";
                    case CONF_CHANGE_V2 -> "EntryConfChangeV2";
                };
        return entry.term()
                + "/"
                + entry.index()
                + " "
                + type
                + (content.isEmpty() ? "" : " " + content);
    }

    private static String formatStep(ConfChange.Step step) {
        var letter =
                switch (step.kind()) {
                    case ADD_NODE -> "v";
                    case ADD_LEARNER_NODE -> "l";
                    case REMOVE_NODE -> "r";
                    case UPDATE_NODE -> "u";
                };
        return letter + Long.toUnsignedString(step.id());
    }

    private static String quoted(byte[] data) {
        var text = new StringBuilder("\"");
        for (byte b : data) {
            switch (b) {
                case '"' -> text.append("\\\"");
                case '\\' -> text.append("\\\\");
                case '\n' -> text.append("\\n");
                default -> {
                    if (b >= 0x20 && b < 0x7f) text.append((char) b);
                    else text.append("\\x%02x".formatted(b));
                }
            }
        }
        return text.append('"').toString();
    }
}
