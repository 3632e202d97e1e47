package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/**
 * Compares {@link GoUrl} with Go's {@code net/url}, using a fixed list of URLs and random mutations
 * of them.
 */
@Timeout(300)
@Tag("ci")
final class GoUrlIT {
    private static final long SEED = Long.getLong("url.seed", 1);
    private static final int MUTATION_COUNT = Integer.getInteger("url.mutations", 20_000);

    private static final List<String> SAMPLE_URLS =
            List.of(
                    "http://127.0.0.1:2380",
                    "http://stack_etcd1:2380",
                    "https://_a.1b.-c-:2380",
                    "HTTP://ETCD.Example.COM.:2380",
                    "http://[::1]:2380",
                    "http://[::ffff:1.2.3.4]:2380",
                    "http://[1:2:3:4:5:6:7:8]:1",
                    "http://[1:2:3:4:5:6:7::]:1",
                    "http://[fe80::1%25eth0]:2380",
                    "http://[fe80::1%eth0]:2380",
                    "http://[127.0.0.1]:2380",
                    "http://bücher.example:2380",
                    "http://user:p%40ss@host:2380",
                    "http://:2380",
                    "http://host:",
                    "http://host:99999/a%20b?c#d",
                    "http:host",
                    "127.0.0.1:2380",
                    "//host:2380",
                    "unix://localhost:2380",
                    "unixs:///run/etcd/a b",
                    "unix:/run/etcd",
                    "unix:peer.sock");
    private static final List<String> MUTATION_FRAGMENTS =
            List.of(
                    ":", "/", "[", "]", "%", "%25", "%41", "%20", "%c3%a4", "@", "?", "#", ".", "_",
                    " ", "\t", "0", "9", "f", "Z", "ä", "::", "\"", "<", "\\", "{", "!", "*", ",");

    @Test
    void parsesAndRejectsLikeGo(@TempDir Path directory) throws Exception {
        List<String> urls = generateUrls();
        Path input = directory.resolve("urls");
        Files.write(input, urls.stream().map(GoUrlIT::hex).toList());
        ProcessBuilder goCommand = new ProcessBuilder("go", "run", "src/test/go/urls.go");
        goCommand.environment().put("GOTOOLCHAIN", "local");
        Process process = goCommand.redirectInput(input.toFile()).redirectErrorStream(true).start();
        List<String> lines = process.inputReader().lines().toList();
        assertEquals(0, process.waitFor(), lines::toString);
        assertEquals(urls.size(), lines.size());

        List<String> differences = new ArrayList<>();
        for (int i = 0; i < urls.size(); i++) {
            String expected =
                    new String(HexFormat.of().parseHex(lines.get(i)), StandardCharsets.UTF_8);
            String actual = describeParseResult(urls.get(i));
            if (!withoutIpErrorDetail(expected).equals(withoutIpErrorDetail(actual))) {
                differences.add(
                        "%s%n  Go:    %s%n  GoUrl: %s%n".formatted(urls.get(i), expected, actual));
            }
        }
        assertTrue(
                differences.isEmpty(),
                () -> "seed " + SEED + ": " + differences.stream().limit(10).toList());
    }

    private static List<String> generateUrls() {
        List<String> urls = new ArrayList<>(SAMPLE_URLS);
        Random random = new Random(SEED);
        for (int i = 0; i < MUTATION_COUNT; i++) {
            StringBuilder url =
                    new StringBuilder(SAMPLE_URLS.get(random.nextInt(SAMPLE_URLS.size())));
            for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
                int position = random.nextInt(url.length() + 1);
                String text = MUTATION_FRAGMENTS.get(random.nextInt(MUTATION_FRAGMENTS.size()));
                url.replace(
                        position, position + random.nextInt(2), random.nextInt(4) == 0 ? "" : text);
            }
            urls.add(url.toString());
        }
        return urls;
    }

    private static String describeParseResult(String text) {
        try {
            GoUrl url = GoUrl.parse(text);
            String splits = String.valueOf(url.splitsIntoHostAndPort());
            return String.join(
                    " | ", url.scheme(), url.host(), url.port(), url.path(), url.base(), splits);
        } catch (InvalidValueException e) {
            return e.getMessage();
        }
    }

    /** Removes the detail that Go adds to errors about IP addresses. */
    private static String withoutIpErrorDetail(String description) {
        return description.replaceFirst("(invalid host: ParseAddr).*", "$1");
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8));
    }
}
