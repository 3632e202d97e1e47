package io.quorate.engine.node.metrics;

import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;

import java.util.List;
import java.util.function.Consumer;

/**
 * Formats requests for the log as etcd does: in protobuf's text format, with sizes in place of
 * values. Long keys and transactions are truncated. Thread-safe.
 */
public final class RequestFormatter {
    private static final int MAX_KEY_BYTES = 512;

    /** No further operation is added to a text of this length, which also bounds the recursion. */
    private static final int MAX_CHARS = 2048;

    private final boolean showsKeys;

    /**
     * Creates a formatter. It replaces keys with their sizes too if the member has a storage
     * decorator, which may encrypt them at rest.
     */
    public RequestFormatter(Configuration settings) {
        String decorator = settings.get(STORAGE_DECORATOR);
        showsKeys = decorator.isEmpty() || decorator.equals("none");
    }

    /** Returns the fields of a request, such as {@code key:"a" range_end:"b" limit:500}. */
    public String format(Command.Op request) {
        var text = new Text();
        text.fields(request);
        return text.out.toString();
    }

    /** Returns the fields of a request under its name, such as {@code put:<key:"a">}. */
    public String formatWithName(Command.Op request) {
        return name(request) + ":<" + format(request) + ">";
    }

    private static String name(Command.Op request) {
        return switch (request) {
            case Command.RangeOp _ -> "range";
            case Command.Put _ -> "put";
            case Command.DeleteRange _ -> "delete_range";
            case Command.Txn _ -> "txn";
            case Command.EmptyOp _ -> "empty";
        };
    }

    /** The text of one request. Fields with default values are omitted. */
    private final class Text {
        private final StringBuilder out = new StringBuilder();

        void fields(Command.Op request) {
            switch (request) {
                case Command.RangeOp(var query) -> range(query.request());
                case Command.Put put -> put(put.request());
                case Command.DeleteRange delete -> delete(delete.request());
                case Command.Txn txn -> {
                    group("compare", txn.compares(), this::compare);
                    group("success", txn.success(), this::operation);
                    group("failure", txn.failure(), this::operation);
                }
                case Command.EmptyOp _ -> {}
            }
        }

        private void operation(Command.Op op) {
            group("request_" + name(op), List.of(op), this::fields);
        }

        private void range(RangeRequest range) {
            key("key", range.getKey());
            key("range_end", range.getRangeEnd());
            number("limit", range.getLimit());
            number("revision", range.getRevision());
            if (range.getSortOrderValue() != 0) field("sort_order", range.getSortOrder());
            if (range.getSortTargetValue() != 0) field("sort_target", range.getSortTarget());
            flag("serializable", range.getSerializable());
            flag("keys_only", range.getKeysOnly());
            flag("count_only", range.getCountOnly());
            number("min_mod_revision", range.getMinModRevision());
            number("max_mod_revision", range.getMaxModRevision());
            number("min_create_revision", range.getMinCreateRevision());
            number("max_create_revision", range.getMaxCreateRevision());
        }

        private void put(PutRequest put) {
            key("key", put.getKey());
            number("value_size", put.getValue().size());
            number("lease", put.getLease());
            flag("prev_kv", put.getPrevKv());
            flag("ignore_value", put.getIgnoreValue());
            flag("ignore_lease", put.getIgnoreLease());
        }

        private void delete(DeleteRangeRequest delete) {
            key("key", delete.getKey());
            key("range_end", delete.getRangeEnd());
            flag("prev_kv", delete.getPrevKv());
        }

        private void compare(Compare compare) {
            if (compare.getResultValue() != 0) field("result", compare.getResult());
            if (compare.getTargetValue() != 0) field("target", compare.getTarget());
            key("key", compare.getKey());
            if (compare.hasVersion()) field("version", compare.getVersion());
            if (compare.hasCreateRevision()) field("create_revision", compare.getCreateRevision());
            if (compare.hasModRevision()) field("mod_revision", compare.getModRevision());
            number("value_size", compare.getValue().size());
            if (compare.hasLease()) field("lease", compare.getLease());
            key("range_end", compare.getRangeEnd());
        }

        private <T> void group(String name, List<T> items, Consumer<T> append) {
            field(name, "<");
            for (T item : items) {
                if (out.length() >= MAX_CHARS) {
                    out.append("...");
                    break;
                }
                append.accept(item);
            }
            out.append('>');
        }

        private void key(String name, ByteString key) {
            if (!showsKeys || key.isEmpty()) {
                number(name + "_size", key.size());
                return;
            }
            ByteString shown = key.substring(0, Math.min(key.size(), MAX_KEY_BYTES));
            field(name, '"' + TextFormat.escapeBytes(shown) + '"');
            if (shown.size() < key.size()) out.append("...");
        }

        private void number(String name, long value) {
            if (value != 0) field(name, value);
        }

        private void flag(String name, boolean value) {
            if (value) field(name, "true");
        }

        private void field(String name, Object value) {
            if (!out.isEmpty() && out.charAt(out.length() - 1) != '<') out.append(' ');
            out.append(name).append(':').append(value);
        }
    }
}
