package io.quorate.plugin.schema;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.AbstractKeyword;
import com.networknt.schema.keyword.BaseKeywordValidator;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;

import tools.jackson.databind.JsonNode;

import java.math.BigDecimal;
import java.util.Set;
import java.util.TreeSet;

/**
 * The {@code uniqueItems} keyword, with work that is charged to the {@link Budget}. It sorts a
 * canonical form of the items, so its time does not depend on their hash codes. Equality is that of
 * JSON Schema Core 2020-12, section 4.2.2.
 */
final class UniqueItems extends AbstractKeyword {
    UniqueItems() {
        super("uniqueItems");
    }

    @Override
    public KeywordValidator newValidator(
            SchemaLocation location, JsonNode enabled, Schema parent, SchemaContext context) {
        return new BaseKeywordValidator(this, enabled, location, parent, context) {
            @Override
            public void validate(
                    ExecutionContext execution, JsonNode node, JsonNode root, NodePath path) {
                if (!enabled.booleanValue(false) || !node.isArray() || isUnique(node)) return;
                execution.addError(
                        error().instanceNode(node)
                                .instanceLocation(path)
                                .evaluationPath(execution.getEvaluationPath())
                                .locale(execution.getExecutionConfig().getLocale())
                                .build());
            }
        };
    }

    private static boolean isUnique(JsonNode array) {
        if (array.size() < 2) return true;
        Set<String> seen = new TreeSet<>();
        for (JsonNode item : array) {
            StringBuilder form = new StringBuilder();
            appendCanonical(item, form);
            Budget.chargeReads(form.length());
            if (!seen.add(form.toString())) return false;
        }
        return true;
    }

    /** Appends a self-delimiting form that is the same exactly for equal values. */
    private static void appendCanonical(JsonNode node, StringBuilder out) {
        if (node.isArray()) {
            out.append('[');
            for (JsonNode item : node) appendCanonical(item, out);
            out.append(']');
        } else if (node.isObject()) {
            out.append('{');
            for (String name : new TreeSet<>(node.propertyNames())) {
                appendString(name, out);
                appendCanonical(node.get(name), out);
            }
            out.append('}');
        } else if (node.isString()) {
            appendString(node.stringValue(), out);
        } else if (node.isNumber()) {
            appendNumber(node.decimalValue(), out);
        } else {
            out.append(node.isNull() ? 'n' : node.booleanValue() ? 't' : 'f');
        }
    }

    private static void appendString(String text, StringBuilder out) {
        out.append('"').append(text.length()).append(':').append(text);
    }

    private static void appendNumber(BigDecimal number, StringBuilder out) {
        // The digits that are stripped take time too.
        Budget.chargeReads(number.precision());
        out.append('#').append(number.stripTrailingZeros());
    }
}
