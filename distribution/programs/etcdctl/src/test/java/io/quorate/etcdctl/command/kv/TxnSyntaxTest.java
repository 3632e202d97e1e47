package io.quorate.etcdctl.command.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.TxnRequest;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.KeyRanges;
import io.quorate.etcdctl.util.LineSplitter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Tests the syntax of transactions and interactive input lines. */
final class TxnSyntaxTest {
    @ParameterizedTest
    @Tag("CT-24")
    @CsvSource({"ver,VERSION", "version,VERSION", "c,CREATE", "create,CREATE", "m,MOD", "mod,MOD"})
    void revisionAndVersionTargetsParseNumbers(String target, Compare.CompareTarget expected) {
        Compare compare = CompareParser.parse(target + "(\"k\\x41\") > \"12\"");
        assertEquals(expected, compare.getTarget());
        assertEquals(Compare.CompareResult.GREATER, compare.getResult());
        assertEquals("kA", compare.getKey().toStringUtf8());
        assertEquals(
                12, compare.getVersion() + compare.getCreateRevision() + compare.getModRevision());
    }

    @Test
    @Tag("CT-24")
    void valueTargetParsesBytesAndLeaseTargetParsesHex() {
        Compare valueCompare = CompareParser.parse("val(\"k\") != \"\\xff a\"");
        assertEquals(Compare.CompareTarget.VALUE, valueCompare.getTarget());
        assertEquals("\u00ff a", KeyRanges.toLatin1(valueCompare.getValue()));
        Compare leaseCompare = CompareParser.parse("lease(`k`) < \"1f\"");
        assertEquals(0x1f, leaseCompare.getLease());
        assertEquals(Compare.CompareResult.LESS, leaseCompare.getResult());
    }

    @ParameterizedTest
    @Tag("CT-24")
    @CsvSource(
            delimiter = '|',
            value = {
                "mod k|malformed comparison: mod k",
                "mod(\"a\")>\"0\"|malformed comparison: mod(\"a\")>\"0\"; got mod(\"a\")  \"\"",
                "mod(a) > \"0\"|malformed comparison: mod(a) > \"0\"; got mod(\"\")  \"\"",
                "mod(\"a\") > 0|malformed comparison: mod(\"a\") > 0; got mod(\"a\") > \"\"",
                "foo(\"a\") = \"0\"|malformed comparison: foo(\"a\") = \"0\" (unknown target foo)",
                "mod(\"a\") = \"x\"|invalid txn compare request: mod(\"a\") = \"x\""
            })
    void malformedComparisonFailsWithEtcdctlMessage(String line, String message) {
        ExitException exit = assertThrows(ExitException.class, () -> CompareParser.parse(line));
        assertEquals(message, exit.getMessage());
        assertEquals(ExitException.INVALID_INPUT, exit.code());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    ;put k {"a": "b"};;;         | quote
                    ;put k two words;;;          | quote
                    ;put k "open;;;              | quote
                    ;put k 'open;;;              | quote
                    ;del "a"z;;;                 | quote
                    ;get a b c;;;                | range_end
                    ;;;put k v;;;                | put k v
                    ;put a b;;put c d;;;put e f  | put e f
                    ~val("k") = "a" "b";;;;~     | one comparison
                    """)
    void textThatWouldBeDroppedIsRejected(String lines, String message) {
        String actual =
                assertThrows(ExitException.class, () -> read(lines.replace(';', '\n')))
                        .getMessage();
        assertTrue(actual.contains(message), actual);
    }

    @Test
    void byteOrderMarkAndCrlfDoNotChangeTheTransaction() {
        String text = "mod(\"k\") > \"0\"\n\nput k '{\"a\": \"b\"}'\n\n\n";
        assertEquals(read(text), read("\ufeff" + text.replace("\n", "\r\n")));
    }

    @Test
    void blankLinesMayFollowTheTransaction() {
        assertEquals(read("\nput k v\n\n\n"), read("\nput k v\n\n\n\r\n \n\t"));
    }

    private static TxnRequest read(String text) {
        OutputStream discard = OutputStream.nullOutputStream();
        var in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return new TxnCommand(new Terminal(in, discard, discard), false).readRequest();
    }

    @Test
    @Tag("CT-25")
    void lineSplittingHonoursQuotes() {
        assertEquals(
                List.of("put", "a b", "c\\n'", "d"),
                LineSplitter.split(
                        "  put \"a b\"\t'c\\n'\"'\" d".replace("'c\\n'\"'\"", "\"c\\\\n'\"")));
        assertEquals(List.of("it's", "x\"y"), LineSplitter.split("it's x\"y"));
        assertEquals(List.of(""), LineSplitter.split("''"));
        ExitException exit =
                assertThrows(ExitException.class, () -> LineSplitter.split("put \"a\\q\" b"));
        assertEquals("invalid syntax", exit.getMessage());
        assertEquals(ExitException.INVALID_INPUT, exit.code());
    }
}
