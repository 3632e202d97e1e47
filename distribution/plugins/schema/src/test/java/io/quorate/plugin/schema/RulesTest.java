package io.quorate.plugin.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.Write;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** In the JSON of these tests, single quotes stand for double quotes. */
@Timeout(60)
class RulesTest {
    private static final String TOO_COMPLEX = "the value is too complex to validate";

    private static Rules rules(String rules, int maxTokens) {
        String file = "{'rules': [" + rules + "]}";
        return Rules.parse(file.replace('\'', '"').getBytes(UTF_8), new JsonValidator(maxTokens));
    }

    private static Rules schema(String schema) {
        return rules(
                "{'prefix': '', 'schema': " + schema + "}",
                SchemaAdmissionProvider.DEFAULT_MAX_TOKENS);
    }

    private static String reason(Rules rules, Write write) throws InterruptedException {
        return rules.review(AdmissionRequest.of(write)).reason().replaceFirst("^key \".*?\": ", "");
    }

    private static String reason(String schema, String value) throws InterruptedException {
        return reason(schema(schema), Write.put("k", value.replace('\'', '"')));
    }

    @Test
    void everyMatchingRuleApplies() throws Exception {
        Rules rules =
                rules(
                        "{'prefix': '', 'maxKeyBytes': 4, 'maxValueBytes': 3}, {'prefix': '/a/', 'schema': {'type': 'integer'}}",
                        100);
        assertEquals("", reason(rules, Write.put("/a/1", "123")));
        assertEquals("", reason(rules, Write.put("/a", "abc")));
        assertEquals("$: array found, integer expected", reason(rules, Write.put("/a/1", "[]")));
        assertEquals(
                "the value has 4 bytes; the limit is 3", reason(rules, Write.put("/a/1", "1234")));
        assertEquals("the key has 5 bytes; the limit is 4", reason(rules, Write.put("/b/12", "")));
    }

    @Test
    void writesWithoutAValueNeedNotMatch() throws Exception {
        byte[] key = {'k'};
        for (Write write :
                List.of(
                        Write.delete(key, new byte[0]),
                        Write.touch(key, true),
                        Write.createDirectory(key, false))) {
            assertEquals("", reason(schema("false"), write));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {'properties': {'a': {'maximum': 9}}} | {'a': 10}        | $.a: must have a maximum value of 9
                    {'properties': {'a': {'maximum': 9}}} | {'a': 10, 'a': 1} | the value is not valid JSON
                    {'properties': {'': {'maximum': 9}}}  | {'': 10}         | $.: must have a maximum value of 9
                    {'items': {'maximum': 9}}             | [1, 10]          | $[1]: must have a maximum value of 9
                    {'maximum': 9}                        | 1e400            | $: must have a maximum value of 9
                    {'maximum': 9}                        | 1e401            | the value has a number that is out of range
                    {'pattern': '^a$'}                    | 'a\\n'           | $: does not match
                    true                                  | 1 2              | the value is not valid JSON
                    true                                  | NaN              | the value is not valid JSON
                    true                                  | ``               | the value is empty
                    """)
    void invalidValueIsRejectedWithItsReason(String schema, String value, String expected)
            throws Exception {
        String reason = reason(schema, value);
        assertTrue(reason.startsWith(expected), reason);
    }

    @Test
    void alternativesAreEvaluatedCompletely() throws Exception {
        String schema = "{'anyOf': [{'type': 'string'}, {'not': {'maximum': 9}}]}";
        assertEquals("", reason(schema, "10"));
        assertTrue(reason(schema, "9").startsWith("$: "));
    }

    @Test
    void onlyUtf8IsAccepted() throws Exception {
        byte[] key = {'k'};
        assertTrue(
                reason(schema("true"), Write.put(key, "[1]".getBytes(UTF_16BE), false))
                        .contains("not valid JSON"));
        assertEquals(
                "the value is not valid UTF-8",
                reason(schema("true"), Write.put(key, new byte[] {'"', -1, '"'}, false)));
    }

    @Test
    void depthAndTokensAreLimited() throws Exception {
        String recursive = "{'anyOf': [{'type': 'null'}, {'items': {'$ref': '#'}}]}";
        assertEquals("", reason(recursive, "[".repeat(64) + "]".repeat(64)));
        assertTrue(reason(recursive, "[".repeat(65) + "]".repeat(65)).contains("64 levels"));
        assertEquals(
                "",
                reason(
                        "{'items': {'type': 'integer', 'minimum': 0}}",
                        "[" + "1,".repeat(19_990) + "1]"));
        assertTrue(reason("true", "[" + "1,".repeat(20_000) + "1]").contains("20000 JSON tokens"));
    }

    /** The pattern takes quadratic time, which is enough to reach the limit. */
    @Test
    void backtrackingIsLimitedAndNeverCountsAsAMismatch() throws Exception {
        String value = "'" + "a".repeat(3000) + "'";
        assertEquals(TOO_COMPLEX, reason("{'pattern': 'a*b'}", value));
        assertEquals(TOO_COMPLEX, reason("{'not': {'pattern': 'a*b'}}", value));
        assertEquals(
                TOO_COMPLEX, reason("{'patternProperties': {'a*b': false}}", "{" + value + ": 1}"));
        assertEquals("", reason("{'pattern': '^a*$'}", "'" + "a".repeat(1 << 20) + "'"));
    }

    @Test
    void stepsAndErrorsAreLimited() throws Exception {
        Write put = Write.put("k", "[" + "1,".repeat(90) + "1]");
        String manySteps = "{'items': {'allOf': [" + "{'minimum': 0},".repeat(20) + "true]}}";
        String manyErrors = "{'anyOf': [{'items': {'minimum': 2, 'maximum': 0}}, true]}";
        for (String schema : List.of(manySteps, manyErrors)) {
            assertEquals(
                    TOO_COMPLEX,
                    reason(rules("{'prefix': '', 'schema': " + schema + "}", 100), put));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    [100, 1.00e2]                             | false
                    [0, -0.0]                                 | false
                    [{'a': 1, 'b': [2]}, {'b': [2.0], 'a': 1}] | false
                    [null, 'a', null]                         | false
                    [1, 10, 0.1, -1, '1', [1], true, 't']     | true
                    [[1, 2], [2, 1], [12], [[1], 2], [[1, 2]]] | true
                    [['a', 'b'], ['ab'], {'a': 'b'}, [], {}]  | true
                    [false, null, 0, '']                      | true
                    {'a': 1, 'b': 1}                          | true
                    """)
    void uniqueItemsComparesValues(String value, boolean unique) throws Exception {
        assertEquals(
                unique ? "" : "$: must have only unique items in the array",
                reason("{'uniqueItems': true}", value));
        assertEquals("", reason("{'uniqueItems': false}", value));
    }

    /** Only the metered keyword can reach the limit, so this also shows that it is in use. */
    @Test
    void uniqueItemsIsLimited() throws Exception {
        String value = "['" + "a".repeat(1 << 18) + "', 1]";
        String repeated = "'allOf': [" + "{'uniqueItems': true},".repeat(30) + "true]";
        String declared = "'$schema': 'https://json-schema.org/draft/2020-12/schema', ";
        assertEquals("", reason("{'uniqueItems': true}", value));
        assertEquals(TOO_COMPLEX, reason("{" + repeated + "}", value));
        assertEquals(TOO_COMPLEX, reason("{" + declared + "'not': {" + repeated + "}}", value));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s",
                "{'$schema': 'https://json-schema.org/draft/2020-12/schema', 'not': %s}",
                "{'properties': {'a': {'items': %s}}}",
                "{'patternProperties': {'a': %s}}",
                "{'additionalProperties': %s}",
                "{'unevaluatedProperties': %s}",
                "{'unevaluatedItems': %s}",
                "{'propertyNames': %s}",
                "{'dependentSchemas': {'a': %s}}",
                "{'prefixItems': [%s]}",
                "{'contains': %s}",
                "{'anyOf': [true, {'oneOf': [{'allOf': [%s]}]}]}",
                "{'if': true, 'then': true, 'else': %s}",
                "{'$ref': '#/$defs/a', '$defs': {'a': %s}}",
                "{'$ref': '#/definitions/a', 'definitions': {'a': %s}}"
            })
    void unknownKeywordIsRejectedInEverySubschema(String outer) {
        schema(outer.replace("%s", "{'x-note': {'any': 1}, 'required': ['a']}"));
        String message =
                assertThrows(
                                IllegalArgumentException.class,
                                () -> schema(outer.replace("%s", "{'requird': ['a']}")))
                        .getMessage();
        assertTrue(message.contains("unknown keyword \"requird\""), message);
    }

    @Test
    void annotationsAndDataAreNotUnknownKeywords() {
        schema(
                "{'$id': 'urn:a', '$anchor': 'a', '$comment': '', 'title': '', 'description': '', 'default': {'a': 1},"
                        + " 'examples': [{'a': 1}], 'deprecated': true, 'readOnly': true, 'writeOnly': true, 'format': 'uri',"
                        + " 'contentMediaType': 'text/plain', 'contentEncoding': 'base64', 'contentSchema': true,"
                        + " 'const': {'a': 1}, 'enum': [{'a': 1}], 'properties': {'requird': true}}");
    }

    @Test
    void externalReferencesAreNeverLoaded(@TempDir Path directory) throws IOException {
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String url = "http://127.0.0.1:" + server.getLocalPort() + "/schema";
            Path file = Files.writeString(directory.resolve("schema.json"), "true");
            for (String target :
                    List.of(url, file.toUri().toString(), "classpath:draft-07/schema")) {
                assertThrows(
                        IllegalArgumentException.class, () -> schema("{'$ref': '" + target + "'}"));
                assertThrows(
                        IllegalArgumentException.class,
                        () -> schema("{'$schema': '" + target + "'}"));
            }
            server.setSoTimeout(1);
            assertThrows(SocketTimeoutException.class, server::accept);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {'prefix': 'a', 'maxValueByte': 1}                | maxValueByte
                    {'prefix': 'a'}                                   | at least 2 properties
                    {'prefix': 'a', 'schema': {'type': 'text'}}       | $.rules[0].schema.type
                    {'prefix': 'a', 'schema': {'pattern': '('}}       | Unclosed group
                    {'prefix': 'a', 'schema': {'$ref': '#/missing'}}  | missing
                    {'prefix': 'a', 'schema': {'$schema': 'http://json-schema.org/draft-07/schema#'}} | draft-07
                    {'prefix': }                                      | line 1
                    """)
    void invalidRuleIsReported(String rule, String expected) {
        String message =
                assertThrows(IllegalArgumentException.class, () -> rules(rule, 100)).getMessage();
        assertTrue(message.contains(expected), message);
    }
}
