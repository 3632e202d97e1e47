package io.quorate.api.json;

import java.util.Arrays;

/**
 * An incremental scanner that splits a request body into consecutive top-level JSON values, such as
 * the requests of a stream. Input may be split at any byte, and each byte is examined once. Syntax
 * errors have the messages of Go's {@code encoding/json}. Not thread-safe.
 *
 * <pre>
 *   VALUE -> { -> NAME -> COLON -> VALUE -> AFTER_VALUE -> , -> NAME ...
 *         -> [ -> VALUE -> AFTER_VALUE -> , -> VALUE ...
 *   AFTER_VALUE -> } or ] -> AFTER_VALUE, or the end of the value at depth 0
 * </pre>
 */
public final class JsonValueScanner {
    /** The nesting limit of Go's {@code encoding/json}. */
    private static final int MAX_DEPTH = 10_000;

    private static final int INITIAL_STACK_CAPACITY = 16;

    /** What the scanner expects next. */
    private enum State {
        VALUE,
        FIRST_ELEMENT,
        FIRST_NAME,
        NAME,
        COLON,
        AFTER_VALUE,
        STRING,
        ESCAPE,
        HEX,
        NUMBER,
        LITERAL
    }

    /** The part of a number that was scanned last. */
    private enum NumberState {
        MINUS(false),
        ZERO(true),
        INTEGER(true),
        POINT(false),
        FRACTION(true),
        E(false),
        E_SIGN(false),
        EXPONENT(true),
        /** The number has ended; the next byte does not belong to it. */
        DONE(true);

        /** Whether a number may end in this state. */
        final boolean canEnd;

        NumberState(boolean canEnd) {
            this.canEnd = canEnd;
        }
    }

    private byte[] buffer;

    /** The end of the valid bytes in the buffer. */
    private int limit;

    private boolean inputEnded;

    private int valueStart;
    private int position;
    private State state = State.VALUE;

    /**
     * The stack of enclosing brackets, {@code '{'} or {@code '['}, innermost last.
     */
    private byte[] openBrackets = new byte[INITIAL_STACK_CAPACITY];

    private int depth;

    /** Whether the current string is a field name. */
    private boolean inName;

    private NumberState numberState = NumberState.DONE;
    private String literal = "";
    private int literalIndex;
    private int hexDigitCount;

    /** Creates a scanner for a body that is supplied through {@link #add}. */
    public JsonValueScanner() {
        this.buffer = new byte[0];
    }

    /**
     * Creates a scanner for a complete body.
     *
     * @param buffer not copied; must not be modified until the last value has been consumed
     */
    public JsonValueScanner(byte[] buffer, int length) {
        this.buffer = buffer;
        this.limit = length;
        this.inputEnded = true;
    }

    /**
     * Appends the next bytes of the body. This may replace the array that {@link #buffer()}
     * returns.
     */
    public void add(byte[] bytes, int offset, int length) {
        if (limit + length > buffer.length) {
            // Compacts the buffer by discarding consumed values.
            int retainedBytes = limit - valueStart;
            byte[] target =
                    retainedBytes + length > buffer.length
                            ? new byte[Math.max(2 * buffer.length, retainedBytes + length)]
                            : buffer;
            System.arraycopy(buffer, valueStart, target, 0, retainedBytes);
            buffer = target;
            position -= valueStart;
            limit = retainedBytes;
            valueStart = 0;
        }
        System.arraycopy(bytes, offset, buffer, limit, length);
        limit += length;
    }

    /**
     * Shrinks the buffer to the bytes that have not been consumed. Call it only after {@link #next}
     * has returned false.
     */
    public void trim() {
        buffer = Arrays.copyOfRange(buffer, valueStart, limit);
        position -= valueStart;
        limit -= valueStart;
        valueStart = 0;
        if (depth == 0) openBrackets = new byte[INITIAL_STACK_CAPACITY];
    }

    /** Signals the end of the body. */
    public void endOfInput() {
        inputEnded = true;
    }

    /** Returns the number of buffered bytes that have not been consumed. */
    public int bufferedBytes() {
        return limit - valueStart;
    }

    /** Returns the array that contains the value found by {@link #next}. */
    public byte[] buffer() {
        return buffer;
    }

    /** Returns the offset of the value in {@link #buffer()}. */
    public int valueStart() {
        return valueStart;
    }

    /** Returns the exclusive end offset of the value. */
    public int valueEnd() {
        return position;
    }

    /**
     * Advances to the next value.
     *
     * @return false if more input is needed, or if no value remains after {@link #endOfInput()}
     * @throws JsonException on a syntax error or a truncated value; the scanner must not be used
     *     afterwards
     */
    public boolean next() throws JsonException {
        if (state == State.VALUE && depth == 0) {
            valueStart = position;
        }
        while (position < limit) {
            if (scanNext(buffer[position])) {
                return true;
            }
        }
        if (!inputEnded || state == State.VALUE && depth == 0) {
            return false;
        }
        if (depth == 0 && state == State.NUMBER && numberState.canEnd) {
            state = State.VALUE;
            return true;
        }
        throw new JsonException("unexpected EOF");
    }

    /**
     * Consumes one byte, or several bytes of a string. Returns true if a top-level value has ended.
     */
    private boolean scanNext(byte c) throws JsonException {
        switch (state) {
            case VALUE, FIRST_ELEMENT -> scanValue(c);
            case FIRST_NAME, NAME -> scanName(c);
            case COLON -> {
                if (!isWhitespace(c)) {
                    expect(c == ':', c, "after object key");
                    state = State.VALUE;
                }
                position++;
            }
            case AFTER_VALUE -> scanAfterValue(c);
            case STRING -> scanString();
            case ESCAPE -> {
                expect("\"\\/bfnrtu".indexOf(c) >= 0, c, "in string escape code");
                state = c == 'u' ? State.HEX : State.STRING;
                hexDigitCount = 0;
                position++;
            }
            case HEX -> {
                expect(Character.digit(c, 16) >= 0, c, "in \\u hexadecimal character escape");
                if (++hexDigitCount == 4) {
                    state = State.STRING;
                }
                position++;
            }
            case NUMBER -> number(c);
            case LITERAL -> literal(c);
        }
        if (state == State.AFTER_VALUE && depth == 0) {
            state = State.VALUE;
            return true;
        }
        return false;
    }

    private static boolean isWhitespace(byte c) {
        return c == ' ' || c == '\n' || c == '\r' || c == '\t';
    }

    private void scanValue(byte c) throws JsonException {
        if (isWhitespace(c)) {
            position++;
            if (depth == 0) {
                valueStart = position;
            }
            return;
        }
        if (c == ']' && state == State.FIRST_ELEMENT) {
            closeContainer();
            return;
        }
        state =
                switch (c) {
                    case '{' -> openContainer(c, State.FIRST_NAME);
                    case '[' -> openContainer(c, State.FIRST_ELEMENT);
                    case '"' -> {
                        inName = false;
                        yield State.STRING;
                    }
                    case '-' -> number(NumberState.MINUS);
                    case '0' -> number(NumberState.ZERO);
                    case '1', '2', '3', '4', '5', '6', '7', '8', '9' -> number(NumberState.INTEGER);
                    case 't' -> literal("true");
                    case 'f' -> literal("false");
                    case 'n' -> literal("null");
                    default -> throw invalidCharacter(c, "looking for beginning of value");
                };
        position++;
    }

    private State literal(String word) {
        literal = word;
        literalIndex = 1;
        return State.LITERAL;
    }

    private void literal(byte c) throws JsonException {
        char expected = literal.charAt(literalIndex);
        if (c != expected) {
            throw invalidCharacter(c, "in literal " + literal + " (expecting '" + expected + "')");
        }
        position++;
        if (++literalIndex == literal.length()) {
            state = State.AFTER_VALUE;
        }
    }

    private State number(NumberState first) {
        numberState = first;
        return State.NUMBER;
    }

    private State openContainer(byte bracket, State nextState) throws JsonException {
        if (depth == MAX_DEPTH) {
            throw new JsonException("exceeded max depth");
        }
        if (depth == openBrackets.length) {
            openBrackets = Arrays.copyOf(openBrackets, 2 * depth);
        }
        openBrackets[depth++] = bracket;
        return nextState;
    }

    private void closeContainer() {
        depth--;
        position++;
        state = State.AFTER_VALUE;
    }

    private void scanName(byte c) throws JsonException {
        if (c == '}' && state == State.FIRST_NAME) {
            closeContainer();
            return;
        }
        if (!isWhitespace(c)) {
            expect(c == '"', c, "looking for beginning of object key string");
            inName = true;
            state = State.STRING;
        }
        position++;
    }

    private void scanAfterValue(byte c) throws JsonException {
        if (isWhitespace(c)) {
            position++;
            return;
        }
        boolean inObject = openBrackets[depth - 1] == '{';
        if (c == (inObject ? '}' : ']')) {
            closeContainer();
            return;
        }
        expect(c == ',', c, inObject ? "after object key:value pair" : "after array element");
        state = inObject ? State.NAME : State.VALUE;
        position++;
    }

    private void scanString() throws JsonException {
        while (position < limit) {
            byte c = buffer[position];
            if (c == '"') {
                position++;
                state = inName ? State.COLON : State.AFTER_VALUE;
                return;
            }
            if (c == '\\') {
                position++;
                state = State.ESCAPE;
                return;
            }
            // Negative bytes belong to multi-byte UTF-8 sequences.
            expect(c < 0 || c >= ' ', c, "in string literal");
            position++;
        }
    }

    /**
     * Scans one byte of a number. The number ends before the first byte that cannot continue it.
     */
    private void number(byte c) throws JsonException {
        boolean digit = c >= '0' && c <= '9';
        numberState =
                switch (numberState) {
                    case MINUS -> {
                        expect(digit, c, "in numeric literal");
                        yield c == '0' ? NumberState.ZERO : NumberState.INTEGER;
                    }
                    case ZERO -> stateAfterInteger(c);
                    case INTEGER -> digit ? NumberState.INTEGER : stateAfterInteger(c);
                    case POINT -> {
                        expect(digit, c, "after decimal point in numeric literal");
                        yield NumberState.FRACTION;
                    }
                    case FRACTION -> digit ? NumberState.FRACTION : stateAfterFraction(c);
                    case E -> {
                        boolean sign = c == '+' || c == '-';
                        expect(digit || sign, c, "in exponent of numeric literal");
                        yield sign ? NumberState.E_SIGN : NumberState.EXPONENT;
                    }
                    case E_SIGN -> {
                        expect(digit, c, "in exponent of numeric literal");
                        yield NumberState.EXPONENT;
                    }
                    case EXPONENT -> digit ? NumberState.EXPONENT : NumberState.DONE;
                    case DONE -> throw new AssertionError("the number has already ended");
                };
        if (numberState == NumberState.DONE) {
            state = State.AFTER_VALUE;
        } else {
            position++;
        }
    }

    private static NumberState stateAfterInteger(byte c) {
        return c == '.' ? NumberState.POINT : stateAfterFraction(c);
    }

    private static NumberState stateAfterFraction(byte c) {
        return c == 'e' || c == 'E' ? NumberState.E : NumberState.DONE;
    }

    private static void expect(boolean condition, byte c, String context) throws JsonException {
        if (!condition) {
            throw invalidCharacter(c, context);
        }
    }

    private static JsonException invalidCharacter(byte c, String context) {
        return new JsonException("invalid character " + quoteCharacter(c & 255) + " " + context);
    }

    /** Quotes a byte as Go quotes the character with that code point. */
    private static String quoteCharacter(int c) {
        return switch (c) {
            case '\'' -> "'\\''";
            case '\\' -> "'\\\\'";
            case '\n' -> "'\\n'";
            case '\t' -> "'\\t'";
            case '\r' -> "'\\r'";
            case '\b' -> "'\\b'";
            case '\f' -> "'\\f'";
            case 7 -> "'\\a'";
            case 11 -> "'\\v'";
            default -> {
                if (c < ' ' || c == 0x7f) {
                    yield "'\\x%02x'".formatted(c);
                }
                boolean invisible = c > 0x7f && c <= 0xa0 || c == 0xad;
                yield invisible ? "'\\u%04x'".formatted(c) : "'" + (char) c + "'";
            }
        };
    }
}
