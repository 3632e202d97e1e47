package io.quorate.etcdctl.command.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.proto.Compare;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.util.KeyRanges;
import io.quorate.etcdctl.util.LineSplitter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
