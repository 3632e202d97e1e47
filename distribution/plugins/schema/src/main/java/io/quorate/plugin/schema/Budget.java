package io.quorate.plugin.schema;

import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.OutputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.regex.RegularExpressions;

import tools.jackson.databind.JsonNode;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Limits the work of one validation: its evaluation steps, the errors that it collects while it
 * tries alternatives, and the characters that regular expressions and {@link UniqueItems} read. The
 * limits count operations rather than time, so a verdict does not depend on the load. Not
 * thread-safe.
 */
final class Budget extends ExecutionContext {
    private static final ScopedValue<Budget> CURRENT = ScopedValue.newInstance();
    private static final int STEPS_PER_TOKEN = 10;
    private static final int MAX_EVALUATION_DEPTH = 512;
    private static final long BASE_READS = 1_000_000;
    private static final long READS_PER_BYTE = 16;

    private long remainingErrors;
    private long remainingReads;

    /** Thrown when a limit is reached. The validator passes on its superclass without logging. */
    static final class ExhaustedException extends SchemaException {
        private static final long serialVersionUID = 1;

        ExhaustedException() {
            super("the validation budget is exhausted");
        }
    }

    Budget(int maxTokens, int valueBytes) {
        super(
                ExecutionConfig.builder()
                        .locale(Locale.ENGLISH)
                        .failFast(true)
                        .formatAssertionsEnabled(false)
                        .maxEvaluationSteps((long) STEPS_PER_TOKEN * maxTokens)
                        .maxEvaluationDepth(MAX_EVALUATION_DEPTH)
                        .build());
        this.remainingErrors = maxTokens;
        this.remainingReads = BASE_READS + READS_PER_BYTE * valueBytes;
    }

    /** Returns the errors of a value, of which there is usually at most one. */
    List<Error> validate(Schema schema, JsonNode value) {
        List<Error> errors =
                ScopedValue.where(CURRENT, this)
                        .call(() -> schema.validate(this, value, OutputFormat.DEFAULT));
        if (remainingErrors < 0 || remainingReads < 0) throw new ExhaustedException();
        return errors;
    }

    @Override
    public void addError(Error error) {
        if (--remainingErrors < 0) throw new ExhaustedException();
        super.addError(error);
    }

    /** Charges characters to the validation that is running on this thread, if any. */
    static void chargeReads(int count) {
        if (!CURRENT.isBound()) return;
        Budget budget = CURRENT.get();
        budget.remainingReads -= count;
        if (budget.remainingReads < 0) throw new ExhaustedException();
    }

    /** Compiles a pattern whose matches are charged to the validation that runs them. */
    static RegularExpression compileRegex(String regex) {
        Pattern pattern =
                Pattern.compile(
                        RegularExpressions.replaceLongformCharacterProperties(
                                RegularExpressions.replaceDollarAnchors(regex)));
        return text ->
                pattern.matcher(CURRENT.isBound() ? new MeteredText(text, CURRENT.get()) : text)
                        .find();
    }

    /** A string that charges each read, because {@link Pattern} cannot be interrupted. */
    private record MeteredText(String text, Budget budget) implements CharSequence {
        @Override
        public char charAt(int index) {
            if (--budget.remainingReads < 0) throw new ExhaustedException();
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return new MeteredText(text.substring(start, end), budget);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
