package io.quorate.etcdctl.util;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.cli.terminal.ExitException;

import java.util.ArrayList;
import java.util.List;

/** Splits the input lines of {@code watch -i} and {@code txn} into arguments. */
public final class LineSplitter {
    private LineSplitter() {}

    /**
     * Splits a line at white space. A double-quoted argument may contain spaces and Go escape
     * sequences; a single-quoted one may contain anything but single quotes.
     *
     * @throws ExitException with code 3 for an invalid escape sequence, an unterminated quote, or
     *     text right after a closing quote
     */
    public static List<String> split(String line) {
        List<String> tokens = new ArrayList<>();
        int index = 0;
        while (index < line.length()) {
            char c = line.charAt(index);
            int end =
                    c == '"'
                            ? endOfDoubleQuoted(line, index)
                            : c == '\'' ? endOfSingleQuoted(line, index) : -1;
            boolean isQuoted = c == '"' || c == '\'';
            if (isQuoted && (end <= 0 || (end < line.length() && !isSpace(line.charAt(end))))) {
                throw new ExitException(
                        ExitException.INVALID_INPUT,
                        "an argument that begins with a quote must end with it: "
                                + line
                                + " (put the whole value in single quotes)");
            }
            if (isQuoted) {
                String token = line.substring(index, end);
                tokens.add(c == '"' ? unquote(token) : token.substring(1, token.length() - 1));
                index = end;
            } else if (isSpace(c)) {
                index++;
            } else {
                int tokenEnd = index + 1;
                while (tokenEnd < line.length() && !isSpace(line.charAt(tokenEnd))) tokenEnd++;
                tokens.add(line.substring(index, tokenEnd));
                index = tokenEnd;
            }
        }
        return tokens;
    }

    private static boolean isSpace(char c) {
        return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f';
    }

    private static int endOfDoubleQuoted(String line, int from) {
        for (int index = from + 1; index < line.length(); index++) {
            if (line.charAt(index) == '\\') index++;
            else if (line.charAt(index) == '"') return index + 1;
        }
        return -1;
    }

    private static int endOfSingleQuoted(String line, int from) {
        return line.indexOf('\'', from + 1) + 1;
    }

    private static String unquote(String token) {
        try {
            return GoFormat.unquote(token);
        } catch (InvalidValueException e) {
            throw new ExitException(ExitException.INVALID_INPUT, String.valueOf(e.getMessage()));
        }
    }
}
