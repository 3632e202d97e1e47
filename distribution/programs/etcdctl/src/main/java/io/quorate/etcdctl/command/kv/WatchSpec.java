package io.quorate.etcdctl.command.kv;

import io.quorate.api.client.Keys;
import io.quorate.api.common.Product;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.util.KeyRanges;

import java.util.List;
import java.util.Map;

/**
 * The keys to watch and the command to run for each event, parsed from {@code watch [flags] key
 * [end] [-- command ...]}. The keys may also come from {@code ETCDCTL_WATCH_KEY} and {@code
 * ETCDCTL_WATCH_RANGE_END}.
 *
 * @param keys the key and an optional range end
 * @param command the command and its arguments, or empty
 */
record WatchSpec(List<String> keys, List<String> command, FlagValues flags) {
    private static final String BAD_ARGUMENT_COUNT_MESSAGE = "bad number of arguments";
    private static final String SEPARATOR = "--";

    /** Thrown when the arguments do not describe a valid key range. */
    static final class InvalidWatchException extends Exception {
        private static final long serialVersionUID = 1;

        InvalidWatchException(String message) {
            super(message, null, false, false);
        }
    }

    /**
     * Parses the arguments after {@code watch}.
     *
     * @param flags the same arguments, parsed into flags and positional arguments
     * @throws ExitException with code 128 if the arguments are malformed
     */
    static WatchSpec parse(List<String> args, FlagValues flags, Map<String, String> environment) {
        String key = environment.getOrDefault(Product.CURRENT.clientVariable("WATCH_KEY"), "");
        String rangeEnd =
                environment.getOrDefault(Product.CURRENT.clientVariable("WATCH_RANGE_END"), "");
        int separatorIndex = args.indexOf(SEPARATOR);
        if (separatorIndex >= 0 && separatorIndex == args.size() - 1) {
            throw ExitException.badArguments(
                    BAD_ARGUMENT_COUNT_MESSAGE + " (found separator --, but no commands)");
        }
        List<String> command =
                separatorIndex < 0 ? List.of() : args.subList(separatorIndex + 1, args.size());
        List<String> keys = flags.arguments().subList(0, flags.arguments().size() - command.size());
        if (!key.isEmpty()) {
            if (!keys.isEmpty()) {
                throw ExitException.badArguments(
                        BAD_ARGUMENT_COUNT_MESSAGE + " (found conflicting environment key)");
            }
            keys = rangeEnd.isEmpty() ? List.of(key) : List.of(key, rangeEnd);
        }
        if (separatorIndex < 0 && keys.isEmpty()) {
            throw ExitException.badArguments(BAD_ARGUMENT_COUNT_MESSAGE);
        }
        return new WatchSpec(keys, command, flags);
    }

    WatchCreateRequest toCreateRequest() throws InvalidWatchException {
        if (keys.isEmpty()) throw new InvalidWatchException(BAD_ARGUMENT_COUNT_MESSAGE);
        boolean prefix = flags.getBoolean("prefix");
        WatchCreateRequest.Builder request =
                WatchCreateRequest.newBuilder()
                        .setStartRevision(flags.getLong("rev"))
                        .setPrevKv(flags.getBoolean("prev-kv"))
                        .setProgressNotify(flags.getBoolean("progress-notify"));
        request.setKey(KeyRanges.fromLatin1(keys.getFirst()));
        if (keys.size() == 2) {
            if (prefix) {
                throw new InvalidWatchException(
                        "`range_end` and `--prefix` are mutually exclusive");
            }
            request.setRangeEnd(KeyRanges.fromLatin1(keys.get(1)));
        } else if (prefix) {
            boolean allKeys = request.getKey().isEmpty();
            request.setRangeEnd(allKeys ? KeyRanges.ZERO : Keys.prefixEnd(request.getKey()));
            if (allKeys) request.setKey(KeyRanges.ZERO);
        }
        return request.build();
    }
}
