package io.quorate.engine.service.v2;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Replays sessions recorded against etcd 3.4 and requires identical responses. */
class RecordedSessionTest {
    private static final String REQUEST_PREFIX = "> ";
    private static final Pattern FIRST_KEY_CHARACTER = Pattern.compile("(?<= /v2/keys/)\\w");

    @ParameterizedTest
    @ValueSource(strings = {"keys.session", "auth.session", "empty-lists.session"})
    void responsesMatchEtcd(String file) throws IOException {
        replay(file, UnaryOperator.identity());
    }

    /** A percent-encoded key denotes the same key, but does not take the fast path. */
    @ParameterizedTest
    @ValueSource(strings = {"keys.session", "auth.session"})
    void jerseyResourceMatchesFastPath(String file) throws IOException {
        replay(
                file,
                request ->
                        FIRST_KEY_CHARACTER
                                .matcher(request)
                                .replaceFirst(RecordedSessionTest::percentEncode));
    }

    private static String percentEncode(MatchResult letter) {
        return "%" + Integer.toHexString(letter.group().charAt(0));
    }

    private static void replay(String file, UnaryOperator<String> rewrite) throws IOException {
        List<Executable> checks = new ArrayList<>();
        try (V2Member member = new V2Member()) {
            String request = "";
            for (String line : readLines(file)) {
                if (line.startsWith(REQUEST_PREFIX)) {
                    request = line.substring(REQUEST_PREFIX.length());
                } else if (!line.isEmpty() && !line.startsWith("#")) {
                    String sentRequest = request;
                    String actual = toSessionLine(member.send(rewrite.apply(request)));
                    checks.add(() -> assertEquals(line, actual, sentRequest));
                }
            }
        }
        assertAll(checks);
    }

    private static List<String> readLines(String file) throws IOException {
        try (InputStream in = RecordedSessionTest.class.getResourceAsStream(file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    private static String toSessionLine(V2Member.RecordedResponse recordedResponse) {
        String statusAndHeaders = Integer.toString(recordedResponse.head.status());
        for (String name : List.of("Location", "Allow")) {
            statusAndHeaders +=
                    recordedResponse.header(name).isEmpty()
                            ? ""
                            : " " + name + ": " + recordedResponse.header(name);
        }
        String body =
                nextChunk(recordedResponse)
                        .replaceAll("\"expiration\":\"[^\"]*\"", "\"expiration\":\"T\"");
        return body.isEmpty()
                ? statusAndHeaders
                : statusAndHeaders + " " + body.replace("\n", "\\n");
    }

    private static String nextChunk(V2Member.RecordedResponse response) {
        try {
            return response.nextChunk();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
