package io.quorate.etcdctl.command.kv;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.proto.Compare;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.util.KeyRanges;

/**
 * Parses a transaction's comparison from its text form:
 *
 * <pre>
 *   TARGET("KEY") OP "VALUE"        mod("key1") &gt; "0"
 *   TARGET  ver version c create m mod val value lease
 *   OP      = != &lt; &gt;
 * </pre>
 *
 * Values are always quoted, and lease IDs are hexadecimal.
 */
final class CompareParser {
    private final String line;
    private final String target;
    private String remaining;
    private String key = "";
    private String operator = "";
    private String value = "";

    private CompareParser(String line, String target, String remaining) {
        this.line = line;
        this.target = target;
        this.remaining = remaining;
    }

    /**
     * Parses one line.
     *
     * @throws ExitException with code 3 if the line is not a valid comparison
     */
    static Compare parse(String line) {
        int parenthesisIndex = line.indexOf('(');
        if (parenthesisIndex < 0) throw invalidInputError("malformed comparison: " + line);
        CompareParser parser =
                new CompareParser(
                        line,
                        line.substring(0, parenthesisIndex),
                        line.substring(parenthesisIndex + 1));
        parser.tokenize();
        return parser.buildCompare();
    }

    private static ExitException invalidInputError(String message) {
        return new ExitException(ExitException.INVALID_INPUT, message);
    }

    private void tokenize() {
        key = readQuoted();
        if (!remaining.startsWith(") ")) throw malformedComparisonError();
        remaining = remaining.substring(1).stripLeading();
        int spaceIndex = remaining.indexOf(' ');
        operator = spaceIndex < 0 ? remaining : remaining.substring(0, spaceIndex);
        if (spaceIndex < 0) throw malformedComparisonError();
        remaining = remaining.substring(spaceIndex);
        value = readQuoted();
        if (!remaining.isBlank()) {
            throw invalidInputError(
                    "malformed comparison: " + line + " (write one comparison on each line)");
        }
    }

    private ExitException malformedComparisonError() {
        return invalidInputError(
                "malformed comparison: "
                        + line
                        + "; got "
                        + target
                        + "("
                        + GoFormat.quote(key)
                        + ") "
                        + operator
                        + " "
                        + GoFormat.quote(value));
    }

    /** Consumes and unquotes a double-quoted or back-quoted string. */
    private String readQuoted() {
        remaining = remaining.stripLeading();
        char quote = remaining.isEmpty() ? 0 : remaining.charAt(0);
        if (quote != '"' && quote != '`') throw malformedComparisonError();
        int index = 1;
        while (index < remaining.length() && remaining.charAt(index) != quote) {
            index += quote == '"' && remaining.charAt(index) == '\\' ? 2 : 1;
        }
        if (index >= remaining.length()) throw malformedComparisonError();
        String text = remaining.substring(0, index + 1);
        remaining = remaining.substring(index + 1);
        try {
            return GoFormat.unquote(text);
        } catch (InvalidValueException e) {
            throw malformedComparisonError();
        }
    }

    private Compare buildCompare() {
        Compare.Builder compare = Compare.newBuilder().setKey(KeyRanges.fromLatin1(key));
        switch (target) {
            case "ver", "version" ->
                    compare.setTarget(Compare.CompareTarget.VERSION).setVersion(parseNumber(10));
            case "c", "create" ->
                    compare.setTarget(Compare.CompareTarget.CREATE)
                            .setCreateRevision(parseNumber(10));
            case "m", "mod" ->
                    compare.setTarget(Compare.CompareTarget.MOD).setModRevision(parseNumber(10));
            case "val", "value" ->
                    compare.setTarget(Compare.CompareTarget.VALUE)
                            .setValue(KeyRanges.fromLatin1(value));
            case "lease" ->
                    compare.setTarget(Compare.CompareTarget.LEASE).setLease(parseNumber(16));
            default ->
                    throw invalidInputError(
                            "malformed comparison: " + line + " (unknown target " + target + ")");
        }
        return compare.setResult(parseOperator()).build();
    }

    private long parseNumber(int radix) {
        try {
            return GoFormat.parseInt(value, radix);
        } catch (InvalidValueException e) {
            throw invalidInputError("invalid txn compare request: " + line);
        }
    }

    private Compare.CompareResult parseOperator() {
        return switch (operator) {
            case "=" -> Compare.CompareResult.EQUAL;
            case "!=" -> Compare.CompareResult.NOT_EQUAL;
            case "<" -> Compare.CompareResult.LESS;
            case ">" -> Compare.CompareResult.GREATER;
            default ->
                    throw invalidInputError(
                            "malformed comparison: "
                                    + line
                                    + " (unknown operator "
                                    + operator
                                    + "; use =, !=, < or >)");
        };
    }
}
