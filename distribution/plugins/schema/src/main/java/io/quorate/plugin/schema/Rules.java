package io.quorate.plugin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.networknt.schema.Schema;

import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.Verdict;
import io.quorate.spi.admission.Write;

import tools.jackson.databind.JsonNode;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The rules of a rules file. A write must satisfy every rule whose prefix its key has. Deletions
 * and writes that keep the value are always accepted, so that older data can be cleaned up.
 * Thread-safe.
 */
final class Rules implements AdmissionController {
    private static final String FILE_SCHEMA =
            """
            {
              "type": "object",
              "required": ["rules"],
              "additionalProperties": false,
              "properties": {
                "rules": {
                  "type": "array",
                  "items": {
                    "type": "object",
                    "required": ["prefix"],
                    "minProperties": 2,
                    "additionalProperties": false,
                    "properties": {
                      "prefix": {"type": "string"},
                      "maxKeyBytes": {"type": "integer", "minimum": 0, "maximum": 2147483647},
                      "maxValueBytes": {"type": "integer", "minimum": 0, "maximum": 2147483647},
                      "schema": {"$ref": "https://json-schema.org/draft/2020-12/schema"}
                    }
                  }
                }
              }
            }
            """;

    private final List<Rule> rules;
    private final JsonValidator validator;

    private Rules(List<Rule> rules, JsonValidator validator) {
        this.rules = List.copyOf(rules);
        this.validator = validator;
    }

    /**
     * Parses a rules file.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    static Rules parse(byte[] file, JsonValidator validator) {
        List<Rule> rules = new ArrayList<>();
        for (JsonNode rule : JsonValidator.readConfiguration(file, FILE_SCHEMA).path("rules")) {
            rules.add(new Rule(rule));
        }
        return new Rules(rules, validator);
    }

    @Override
    public Verdict review(AdmissionRequest request) throws InterruptedException {
        for (Write write : request.writes()) {
            if (write.kind() == Write.Kind.DELETE || write.kind() == Write.Kind.TOUCH) continue;
            for (Rule rule : rules) {
                if (!write.affects(rule.prefix)) continue;
                Optional<String> violation = findViolation(rule, write);
                if (violation.isPresent()) {
                    return Verdict.reject("key \"" + displayKey(write) + "\": " + violation.get());
                }
            }
        }
        return Verdict.accept();
    }

    private Optional<String> findViolation(Rule rule, Write write) throws InterruptedException {
        if (write.key().remaining() > rule.maxKeyBytes) {
            return tooLarge("key", write.key().remaining(), rule.maxKeyBytes);
        }
        if (write.value().remaining() > rule.maxValueBytes) {
            return tooLarge("value", write.value().remaining(), rule.maxValueBytes);
        }
        return write.kind() == Write.Kind.PUT && rule.schema.isPresent()
                ? validator.findViolation(rule.schema.get(), write.value())
                : Optional.empty();
    }

    private static Optional<String> tooLarge(String part, int bytes, int limit) {
        return Optional.of("the " + part + " has " + bytes + " bytes; the limit is " + limit);
    }

    /** Returns the start of a key, which leaves room for the rest of the reason. */
    private static String displayKey(Write write) {
        int length = write.key().remaining();
        int shown = Math.min(length, 96);
        return UTF_8.decode(write.key().limit(shown)) + (shown < length ? "..." : "");
    }

    /** The constraints for one prefix. */
    private static final class Rule {
        final byte[] prefix;
        final int maxKeyBytes;
        final int maxValueBytes;
        final Optional<Schema> schema;

        Rule(JsonNode json) {
            this.prefix = json.path("prefix").asString().getBytes(UTF_8);
            this.maxKeyBytes = json.path("maxKeyBytes").asInt(Integer.MAX_VALUE);
            this.maxValueBytes = json.path("maxValueBytes").asInt(Integer.MAX_VALUE);
            this.schema = Optional.ofNullable(json.get("schema")).map(JsonValidator::compile);
        }
    }
}
