package io.quorate.cli.flag;

import io.quorate.api.common.InvalidValueException;

import java.util.ArrayList;
import java.util.List;

/**
 * Parses comma-separated flag values as pflag does, using the rules of Go's {@code encoding/csv}.
 */
final class Csv {
    private Csv() {}

    /** Parses one CSV record. Fields may be enclosed in double quotes. */
    static List<String> parse(String text) {
        List<String> fields = new ArrayList<>();
        if (text.isEmpty()) return fields;
        int index = 0;
        while (true) {
            if (index < text.length() && text.charAt(index) == '"') {
                StringBuilder field = new StringBuilder();
                index = parseQuotedField(text, index + 1, field);
                fields.add(field.toString());
            } else {
                int end = text.indexOf(',', index);
                String field = text.substring(index, end < 0 ? text.length() : end);
                int quoteIndex = field.indexOf('"');
                if (quoteIndex >= 0) {
                    throw parseError(index + quoteIndex + 1, "bare \" in non-quoted-field");
                }
                fields.add(field);
                index = end < 0 ? text.length() : end;
            }
            if (index >= text.length()) return fields;
            index++;
        }
    }

    private static int parseQuotedField(String text, int from, StringBuilder field) {
        int index = from;
        while (index < text.length()) {
            char c = text.charAt(index++);
            if (c != '"') {
                field.append(c);
            } else if (index == text.length() || text.charAt(index) == ',') {
                return index;
            } else if (text.charAt(index) == '"') {
                field.append('"');
                index++;
            } else {
                throw parseError(index, "extraneous or missing \" in quoted-field");
            }
        }
        throw parseError(text.length() + 1, "extraneous or missing \" in quoted-field");
    }

    private static InvalidValueException parseError(int column, String reason) {
        return new InvalidValueException("parse error on line 1, column " + column + ": " + reason);
    }
}
