package io.quorate.etcdctl.command.kv;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.KeyRanges;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Builds requests from the arguments and flags of {@code get}, {@code put} and {@code del}, both on
 * the command line and inside {@code txn}.
 */
public final class KvRequests {
    static final Flag[] GET_FLAGS = {
        Flag.of("consistency", FlagType.STRING, "l", "Linearizable(l) or Serializable(s)")
                .withChoices("l", "s"),
        Flag.string("order", "Order of results; ASCEND or DESCEND (ASCEND by default)")
                .withChoices("ASCEND", "DESCEND"),
        Flag.string("sort-by", "Sort target; CREATE, KEY, MODIFY, VALUE, or VERSION")
                .withChoices("CREATE", "KEY", "MODIFY", "VALUE", "VERSION"),
        Flag.integer("limit", "Maximum number of results"),
        Flag.bool("prefix", "Get keys with matching prefix"),
        Flag.bool(
                "from-key",
                "Get keys that are greater than or equal to the given key using byte compare"),
        Flag.integer("rev", "Specify the kv revision"),
        Flag.bool("keys-only", "Get only the keys"),
        Flag.bool("count-only", "Get only the count"),
        Flag.bool("print-value-only", "Only write values when using the \"simple\" output format"),
        Flag.integer("min-create-rev", "Minimum create revision"),
        Flag.integer("max-create-rev", "Maximum create revision"),
        Flag.integer("min-mod-rev", "Minimum modification revision"),
        Flag.integer("max-mod-rev", "Maximum modification revision"),
        Flag.bool("stream", "Use the RangeStream RPC")
    };

    static final Flag[] PUT_FLAGS = {
        Flag.of("lease", FlagType.STRING, "0", "lease ID (in hexadecimal) to attach to the key"),
        Flag.bool("prev-kv", "return the previous key-value pair before modification"),
        Flag.bool("ignore-value", "updates the key using its current value"),
        Flag.bool("ignore-lease", "updates the key using its current lease")
    };

    static final Flag[] DELETE_FLAGS = {
        Flag.bool("prefix", "delete keys with matching prefix"),
        Flag.bool("prev-kv", "return deleted key-value pairs"),
        Flag.bool(
                "from-key",
                "delete keys that are greater than or equal to the given key using byte compare"),
        Flag.bool("range", "delete range of keys")
    };

    private static final String PREFIX_AND_FROM_KEY_MESSAGE =
            "`--prefix` and `--from-key` cannot be set at the same time, choose one";
    private static final String TOO_MANY_ARGUMENTS_MESSAGE =
            "too many arguments, only accept one argument when `--prefix` or `--from-key` is set";

    /** Time for the user to cancel an unintended range deletion. */
    private static final Duration RANGE_DELETE_DELAY = Duration.ofSeconds(2);

    private KvRequests() {}

    /** Parses the {@code --consistency} flag, which the command must define. */
    public static boolean isSerializable(FlagValues flags) {
        String consistency = flags.getString("consistency");
        return switch (consistency) {
            case "s" -> true;
            case "l" -> false;
            default ->
                    throw new ExitException(
                            ExitException.BAD_FEATURE,
                            "unknown consistency flag " + GoFormat.quote(consistency));
        };
    }

    // ---- get

    static RangeRequest buildRangeRequest(List<String> arguments, FlagValues flags) {
        if (arguments.isEmpty() || arguments.size() > 2) {
            throw ExitException.badArguments(
                    "get command needs one argument as key and an optional argument as range_end");
        }
        boolean prefix = flags.getBoolean("prefix");
        boolean fromKey = flags.getBoolean("from-key");
        if (prefix && fromKey) throw ExitException.badArguments(PREFIX_AND_FROM_KEY_MESSAGE);
        if (flags.getBoolean("keys-only") && flags.getBoolean("count-only")) {
            throw ExitException.badArguments(
                    "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
        }
        RangeRequest.Builder request =
                RangeRequest.newBuilder().setSerializable(isSerializable(flags));
        ByteString key = KeyRanges.fromLatin1(arguments.getFirst());
        if (arguments.size() > 1) {
            if (prefix || fromKey) throw ExitException.badArguments(TOO_MANY_ARGUMENTS_MESSAGE);
            request.setRangeEnd(KeyRanges.fromLatin1(arguments.get(1)));
        } else if (prefix || fromKey) {
            request.setRangeEnd(prefix && !key.isEmpty() ? Keys.prefixEnd(key) : KeyRanges.ZERO);
        }
        boolean allKeys = key.isEmpty() && (prefix || fromKey);
        request.setKey(allKeys ? KeyRanges.ZERO : key).setLimit(flags.getLong("limit"));
        if (flags.getLong("rev") > 0) request.setRevision(flags.getLong("rev"));
        applySort(request, flags);
        request.setKeysOnly(flags.getBoolean("keys-only"))
                .setCountOnly(flags.getBoolean("count-only"));
        applyRevisionFilters(request, flags);
        return request.build();
    }

    private static void applySort(RangeRequest.Builder request, FlagValues flags) {
        String order = flags.getString("order");
        SortOrder sortOrder =
                switch (order.toUpperCase(Locale.ROOT)) {
                    case "ASCEND" -> SortOrder.ASCEND;
                    case "DESCEND" -> SortOrder.DESCEND;
                    case "" -> SortOrder.NONE;
                    default ->
                            throw new ExitException(
                                    ExitException.BAD_FEATURE, "bad sort order " + order);
                };
        String target = flags.getString("sort-by");
        SortTarget sortTarget =
                switch (target.toUpperCase(Locale.ROOT)) {
                    case "CREATE" -> SortTarget.CREATE;
                    case "MODIFY" -> SortTarget.MOD;
                    case "VALUE" -> SortTarget.VALUE;
                    case "VERSION" -> SortTarget.VERSION;
                    case "KEY", "" -> SortTarget.KEY;
                    default ->
                            throw new ExitException(
                                    ExitException.BAD_FEATURE, "bad sort target " + target);
                };
        // Keys are already returned in ascending order, so the Go client does not request this
        // sort.
        if (sortTarget == SortTarget.KEY && sortOrder == SortOrder.ASCEND) {
            sortOrder = SortOrder.NONE;
        }
        request.setSortOrder(sortOrder).setSortTarget(sortTarget);
    }

    private static void applyRevisionFilters(RangeRequest.Builder request, FlagValues flags) {
        long minCreateRevision = flags.getLong("min-create-rev");
        long maxCreateRevision = flags.getLong("max-create-rev");
        long minModRevision = flags.getLong("min-mod-rev");
        long maxModRevision = flags.getLong("max-mod-rev");
        checkMinMax("getMinCreateRev", minCreateRevision, "getMaxCreateRev", maxCreateRevision);
        checkMinMax("getMinModRev", minModRevision, "getMaxModRev", maxModRevision);
        if (minCreateRevision > 0) request.setMinCreateRevision(minCreateRevision);
        if (maxCreateRevision > 0) request.setMaxCreateRevision(maxCreateRevision);
        if (minModRevision > 0) request.setMinModRevision(minModRevision);
        if (maxModRevision > 0) request.setMaxModRevision(maxModRevision);
    }

    private static void checkMinMax(String minName, long min, String maxName, long max) {
        if (max > 0 && min > max) {
            throw new ExitException(
                    ExitException.BAD_FEATURE,
                    minName + "(=" + min + ") > " + maxName + "(=" + max + ")");
        }
    }

    // ---- put

    static PutRequest buildPutRequest(List<String> arguments, FlagValues flags, Terminal terminal) {
        String missingValueMessage =
                "put command needs 1 argument and input from stdin or 2 arguments";
        if (arguments.isEmpty()) throw ExitException.badArguments(missingValueMessage);
        boolean ignoreValue = flags.getBoolean("ignore-value");
        if (ignoreValue && arguments.size() > 1) {
            throw ExitException.badArguments(
                    "put command needs only 1 argument when 'ignore-value' is set");
        }
        if (arguments.size() > 2) {
            throw ExitException.badArguments(
                    "put takes one key and one value; quote a value that contains spaces");
        }
        PutRequest.Builder request =
                PutRequest.newBuilder().setKey(KeyRanges.fromLatin1(arguments.getFirst()));
        if (!ignoreValue) {
            String value = arguments.size() > 1 ? arguments.get(1) : readValueFromStdin(terminal);
            if (arguments.size() == 1 && value.isEmpty()) {
                throw ExitException.badArguments(missingValueMessage);
            }
            request.setValue(KeyRanges.fromLatin1(value));
        }
        try {
            request.setLease(GoFormat.parseInt(flags.getString("lease"), 16));
        } catch (InvalidValueException e) {
            throw ExitException.badArguments(
                    "bad lease ID (" + e.getMessage() + "), expecting ID in Hex");
        }
        return request.setPrevKv(flags.getBoolean("prev-kv"))
                .setIgnoreValue(ignoreValue)
                .setIgnoreLease(flags.getBoolean("ignore-lease"))
                .build();
    }

    private static String readValueFromStdin(Terminal terminal) {
        try {
            return terminal.readAll();
        } catch (IOException treatedAsMissing) {
            return "";
        }
    }

    // ---- delete

    static DeleteRangeRequest buildDeleteRequest(
            List<String> arguments, FlagValues flags, Terminal terminal) {
        DeleteRangeRequest request = buildDeleteRequest(arguments, flags);
        if (isImplicitRange(arguments, flags)) warnAboutRangeDelete(arguments, terminal);
        return request;
    }

    /** Returns whether the second argument of {@code del} may not be meant as a range end. */
    static boolean isImplicitRange(List<String> arguments, FlagValues flags) {
        return arguments.size() > 1 && !flags.getBoolean("range");
    }

    /** Builds the request without a warning. */
    static DeleteRangeRequest buildDeleteRequest(List<String> arguments, FlagValues flags) {
        if (arguments.isEmpty() || arguments.size() > 2) {
            throw ExitException.badArguments(
                    "del command needs one argument as key and an optional argument as range_end");
        }
        boolean prefix = flags.getBoolean("prefix");
        boolean fromKey = flags.getBoolean("from-key");
        if (prefix && fromKey) throw ExitException.badArguments(PREFIX_AND_FROM_KEY_MESSAGE);
        DeleteRangeRequest.Builder request = DeleteRangeRequest.newBuilder();
        ByteString key = KeyRanges.fromLatin1(arguments.getFirst());
        if (arguments.size() > 1) {
            if (prefix || fromKey) throw ExitException.badArguments(TOO_MANY_ARGUMENTS_MESSAGE);
            request.setRangeEnd(KeyRanges.fromLatin1(arguments.get(1)));
        } else if (prefix || fromKey) {
            request.setRangeEnd(prefix && !key.isEmpty() ? Keys.prefixEnd(key) : KeyRanges.ZERO);
        }
        boolean allKeys = key.isEmpty() && (prefix || fromKey);
        return request.setKey(allKeys ? KeyRanges.ZERO : key)
                .setPrevKv(flags.getBoolean("prev-kv"))
                .build();
    }

    /**
     * Warns and pauses, because the user may have meant the second argument as another key rather
     * than a range end.
     */
    private static void warnAboutRangeDelete(List<String> arguments, Terminal terminal) {
        terminal.printlnErr(
                "Warning: Keys between "
                        + GoFormat.quote(arguments.get(0))
                        + " and "
                        + GoFormat.quote(arguments.get(1))
                        + " will be deleted. Please interrupt the command within next 2 seconds to"
                        + " cancel. You can provide `--range` flag to avoid the delay.");
        try {
            Thread.sleep(RANGE_DELETE_DELAY);
        } catch (InterruptedException e) {
            throw ExitException.silently(ExitException.INTERRUPTED);
        }
    }
}
