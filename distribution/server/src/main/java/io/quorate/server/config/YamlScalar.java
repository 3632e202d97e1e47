package io.quorate.server.config;

import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A YAML scalar, resolved by the YAML 1.1 rules of the Go library that etcd uses. Generated
 * configuration files rely on these rules: Python writes {@code True}, templates write {@code ~},
 * and large numbers become {@code 8e9}.
 *
 * @param kind the type, named as in Go's JSON errors
 * @param text {@code true} or {@code false} for a boolean, decimal digits for an integer, otherwise
 *     the original text
 */
record YamlScalar(Kind kind, String text) {
    /** The scalar types. */
    enum Kind {
        NULL,
        BOOL,
        NUMBER,
        STRING
    }

    private static final Set<String> NULL_WORDS = Set.of("", "~", "null", "Null", "NULL");
    private static final Set<String> TRUE_WORDS = Set.of("y", "yes", "true", "on");
    private static final Set<String> FALSE_WORDS = Set.of("n", "no", "false", "off");

    private static final Pattern INTEGER_PATTERN =
            Pattern.compile(
                    "([+-]?)(?:0x(?<hex>[0-9a-fA-F]+)|0b(?<binary>[01]+)|0o?(?<octal>[0-7]+)"
                            + "|(?<decimal>0|[1-9][0-9]*))");
    private static final Pattern FLOAT_PATTERN =
            Pattern.compile("[+-]?(\\.[0-9]+|[0-9]+(\\.[0-9]*)?)([eE][+-]?[0-9]+)?");

    private static final ScalarResolver PLAIN_RESOLVER =
            LoadSettings.builder().build().getSchema().getScalarResolver();

    /** Resolves a node. A quoted or explicitly tagged scalar is always a string. */
    static YamlScalar of(ScalarNode node) {
        String text = node.getValue();
        boolean hasStringTag =
                node.getTag().equals(Tag.STR)
                        && !PLAIN_RESOLVER.resolve(text, true).equals(Tag.STR);
        return node.getScalarStyle() == ScalarStyle.PLAIN && !hasStringTag
                ? resolvePlain(text)
                : new YamlScalar(Kind.STRING, text);
    }

    private static YamlScalar resolvePlain(String text) {
        if (NULL_WORDS.contains(text)) return new YamlScalar(Kind.NULL, text);
        Optional<Boolean> booleanValue = parseBoolean(text);
        if (booleanValue.isPresent()) {
            return new YamlScalar(Kind.BOOL, booleanValue.get().toString());
        }
        String digits = text.replace("_", "");
        Matcher integerMatcher = INTEGER_PATTERN.matcher(digits);
        if (integerMatcher.matches()) {
            return new YamlScalar(Kind.NUMBER, parseInteger(integerMatcher).toString());
        }
        if (FLOAT_PATTERN.matcher(digits).matches()) {
            return new YamlScalar(Kind.NUMBER, normalizeFloat(digits));
        }
        return new YamlScalar(Kind.STRING, text);
    }

    /** Parses a boolean in lower case, upper case or title case. Mixed case is not a boolean. */
    private static Optional<Boolean> parseBoolean(String text) {
        String lowerCaseText = text.toLowerCase(Locale.ROOT);
        boolean validCase =
                text.equals(lowerCaseText)
                        || text.equals(text.toUpperCase(Locale.ROOT))
                        || text.substring(1).equals(lowerCaseText.substring(1));
        if (validCase && TRUE_WORDS.contains(lowerCaseText)) return Optional.of(true);
        return validCase && FALSE_WORDS.contains(lowerCaseText)
                ? Optional.of(false)
                : Optional.empty();
    }

    private static BigInteger parseInteger(Matcher integerMatcher) {
        BigInteger magnitude =
                integerMatcher.group("hex") != null
                        ? new BigInteger(integerMatcher.group("hex"), 16)
                        : integerMatcher.group("binary") != null
                                ? new BigInteger(integerMatcher.group("binary"), 2)
                                : integerMatcher.group("octal") != null
                                        ? new BigInteger(integerMatcher.group("octal"), 8)
                                        : new BigInteger(integerMatcher.group("decimal"));
        return integerMatcher.group(1).equals("-") ? magnitude.negate() : magnitude;
    }

    /**
     * Returns plain digits if the value is an integer, as JSON would print it. Fractions and huge
     * exponents are returned unchanged.
     */
    private static String normalizeFloat(String digits) {
        BigDecimal decimal;
        try {
            decimal = new BigDecimal(digits).stripTrailingZeros();
        } catch (NumberFormatException | ArithmeticException exponentOutOfRange) {
            return digits;
        }
        boolean integral = decimal.scale() <= 0 && decimal.scale() > -21;
        return integral ? decimal.toBigInteger().toString() : digits;
    }

    /** Returns whether this is a number without a fractional part. */
    boolean isInteger() {
        return kind == Kind.NUMBER && text.matches("-?[0-9]+");
    }
}
