package io.quorate.plugin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.ValidationLimitExceededException;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.path.PathType;

import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/**
 * Validates untrusted values against JSON Schemas of draft 2020-12, in bounded memory. Earlier
 * drafts are not supported, because their {@code format} and {@code contentMediaType} keywords
 * parse strings outside these bounds. Thread-safe.
 */
final class JsonValidator {
    private static final String META_SCHEMAS = "https://json-schema.org/draft/2020-12/";
    private static final int MAX_DEPTH = 64;
    private static final Dialect DIALECT =
            Dialect.builder(Dialects.getDraft202012())
                    .keyword(new UniqueItems())
                    .unknownKeywordFactory((name, context) -> extensionKeyword(name))
                    .build();

    /** Arithmetic on a number takes time and memory that depend on its digits and exponent. */
    private static final int MAX_NUMBER_DIGITS = 400;

    /** Eight times the heap that a token may need for its node, errors and annotations. */
    private static final long HEAP_BYTES_PER_TOKEN = 8 << 10;

    private final int maxTokens;
    private final JsonMapper mapper;
    private final Semaphore permits;

    /** Creates a validator for values of at most the given number of JSON tokens. */
    JsonValidator(int maxTokens) {
        this.maxTokens = maxTokens;
        this.mapper = mapper(maxTokens);
        Runtime runtime = Runtime.getRuntime();
        long affordable = runtime.maxMemory() / (HEAP_BYTES_PER_TOKEN * maxTokens);
        this.permits =
                new Semaphore(Math.clamp(affordable, 1, runtime.availableProcessors()), true);
    }

    /** The specification ignores unknown keywords, so a misspelled one would disable its check. */
    private static Keyword extensionKeyword(String name) {
        if (name.startsWith("x-")) return new AnnotationKeyword(name);
        throw new SchemaException(
                "unknown keyword \"%s\"; correct it, or start it with \"x-\" if it is an annotation"
                        .formatted(name));
    }

    /** Rejects duplicate names and trailing text, which parsers interpret differently. */
    private static JsonMapper mapper(int maxTokens) {
        StreamReadConstraints limits =
                StreamReadConstraints.builder()
                        .maxTokenCount(maxTokens)
                        .maxNestingDepth(MAX_DEPTH)
                        .maxNumberLength(MAX_NUMBER_DIGITS)
                        .build();
        JsonFactory factory =
                JsonFactory.builder()
                        .streamReadConstraints(limits)
                        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                        .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
                        .build();
        return JsonMapper.builder(factory)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .build();
    }

    /**
     * Parses a file of the operator and validates it against a schema.
     *
     * @throws IllegalArgumentException if it is malformed or does not match
     */
    static JsonNode readConfiguration(byte[] file, String schema) {
        JsonMapper mapper = mapper(Integer.MAX_VALUE);
        try {
            JsonNode json = mapper.readTree(file);
            if (json.isMissingNode()) throw new IllegalArgumentException("it is empty");
            List<Error> errors = compile(mapper.readTree(schema)).validate(json);
            if (!errors.isEmpty()) throw new IllegalArgumentException(describe(errors.getFirst()));
            return json;
        } catch (JacksonException e) {
            throw new IllegalArgumentException(e.getOriginalMessage() + position(e), e);
        }
    }

    /**
     * Compiles a schema, which may refer only to itself and to the bundled meta-schemas.
     *
     * @throws IllegalArgumentException if it is invalid, or has an unknown keyword or another
     *     reference
     */
    static Schema compile(JsonNode json) {
        SchemaRegistryConfig config =
                SchemaRegistryConfig.builder()
                        .locale(Locale.ENGLISH)
                        // JSON_PATH throws for an empty property name.
                        .pathType(PathType.LEGACY)
                        .regularExpressionFactory(Budget::compileRegex)
                        .build();
        SchemaRegistry registry =
                SchemaRegistry.withDialect(
                        DIALECT,
                        builder ->
                                builder.schemaRegistryConfig(config)
                                        .schemaLoader(loader ->
                                                loader.fetchRemoteResources(false)
                                                        .allow(iri ->
                                                                iri.toString()
                                                                        .startsWith(
                                                                                META_SCHEMAS))));
        try {
            Schema schema = registry.getSchema(json);
            schema.initializeValidators();
            return schema;
        } catch (SchemaException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Returns why a value does not match a schema, without quoting it; empty if it matches. */
    Optional<String> findViolation(Schema schema, ByteBuffer value) throws InterruptedException {
        permits.acquire();
        try {
            return validate(schema, value);
        } catch (CharacterCodingException e) {
            return Optional.of("the value is not valid UTF-8");
        } catch (StreamConstraintsException e) {
            return Optional.of(
                    "the value exceeds %d JSON tokens or %d levels, or has an overlong number or name"
                            .formatted(maxTokens, MAX_DEPTH));
        } catch (JacksonException e) {
            return Optional.of("the value is not valid JSON" + position(e));
        } catch (NumberFormatException | ArithmeticException e) {
            return Optional.of("the value has a number that is out of range");
        } catch (Budget.ExhaustedException
                | ValidationLimitExceededException
                | StackOverflowError e) {
            // Pattern recurses once for each repetition of a group.
            return Optional.of("the value is too complex to validate");
        } finally {
            permits.release();
        }
    }

    private Optional<String> validate(Schema schema, ByteBuffer value)
            throws CharacterCodingException {
        Budget budget = new Budget(maxTokens, value.remaining());
        // Given bytes, the parser would also accept UTF-16 and UTF-32.
        JsonNode json = mapper.readTree(UTF_8.newDecoder().decode(value).toString());
        if (json.isMissingNode()) return Optional.of("the value is empty, which is not valid JSON");
        checkExponents(json);
        return budget.validate(schema, json).stream().findFirst().map(JsonValidator::describe);
    }

    private static void checkExponents(JsonNode node) {
        if (node.isBigDecimal()
                && Math.abs((long) node.decimalValue().scale()) > MAX_NUMBER_DIGITS) {
            throw new NumberFormatException();
        }
        node.forEach(JsonValidator::checkExponents);
    }

    private static String describe(Error error) {
        return error.getInstanceLocation() + ": " + error.getMessage();
    }

    private static String position(JacksonException e) {
        return e.getLocation() == null
                ? ""
                : " (line %d, column %d)"
                        .formatted(e.getLocation().getLineNr(), e.getLocation().getColumnNr());
    }
}
