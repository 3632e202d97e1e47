package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs the HTTP/2 conformance suite h2spec, in strict mode, against a member's client port. */
@Tag("nightly")
final class H2specIT {
    private static final int TEST_CASE_COUNT = 146;
    private static final Pattern FAILED_CASE = Pattern.compile("(?m)^ *\\S+ \\d+: (.*)\\n *-> ");

    /**
     * An endpoint that reads the whole request before it responds. One that responds early resets
     * the stream and ignores the rest (RFC 9113 §8.1), which races with h2spec's invalid frames.
     */
    private static final String PATH = "/v3/kv/range";

    /** Sets a stream limit, without which h2spec skips the test case that exceeds the limit. */
    private static final String STREAM_LIMIT_FLAG = "--max-concurrent-streams=100";

    @RegisterExtension final Members members = Members.perTest();

    /**
     * One case is expected to fail: without TLS, only the preface identifies HTTP/2 on a port that
     * also serves HTTP/1.1 (RFC 9113 §3.3). Other bytes get "400 Bad Request" before the connection
     * is closed, and §3.4 allows omitting GOAWAY. h2spec fails on parsing that response as a frame.
     */
    @Test
    void plaintextPortConforms() {
        Path h2spec = Binaries.h2spec();
        Member member = members.start("plain", Binaries.quorate(), STREAM_LIMIT_FLAG);
        assertFailures(Set.of("Sends invalid connection preface"), h2spec, member);
    }

    @Test
    void tlsPortConforms() throws Exception {
        Path h2spec = Binaries.h2spec();
        Certificates certificates = new Certificates(members.newDirectory("certificates"));
        certificates.issue("server");
        Member member =
                members.create("tls", Binaries.quorate(), STREAM_LIMIT_FLAG)
                        .withTls()
                        .addFlags("--cert-file=" + certificates.certificate("server"))
                        .addFlags("--key-file=" + certificates.key("server"))
                        .addFlags("--peer-auto-tls");
        member.start();
        assertFailures(Set.of(), h2spec, member, "--tls", "--insecure");
    }

    private static void assertFailures(
            Set<String> expectedFailures, Path h2spec, Member member, String... flags) {
        List<String> command = new ArrayList<>(List.of(h2spec.toString(), "--strict"));
        command.addAll(List.of("--port=" + member.clientPort(), "--path=" + PATH, "--timeout=10"));
        command.addAll(List.of(flags));
        Exec.Result result = Exec.run(command, Map.of(), "");
        String out = result.stdout();
        String report = out.substring(Math.max(0, out.indexOf("Failures:"))) + result.stderr();
        Set<String> failedCases =
                FAILED_CASE
                        .matcher(report)
                        .results()
                        .map(m -> m.group(1))
                        .collect(Collectors.toSet());
        assertEquals(expectedFailures, failedCases, report);
        String summary =
                "%d tests, %d passed, 0 skipped, %d failed"
                        .formatted(
                                TEST_CASE_COUNT,
                                TEST_CASE_COUNT - expectedFailures.size(),
                                expectedFailures.size());
        assertTrue(report.contains(summary), report);
        assertTrue(member.isAlive(), member::diagnostics);
        assertFalse(member.log().contains("Exception"), member::diagnostics);
    }
}
