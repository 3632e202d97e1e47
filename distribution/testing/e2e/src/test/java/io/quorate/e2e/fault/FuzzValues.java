package io.quorate.e2e.fault;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Generates field values for {@link ApiFuzzIT}. Valid values come from small pools, so that
 * requests often refer to what earlier requests created. Not thread-safe.
 */
final class FuzzValues {
    /** Sizes around the limits of the v2 tree, bbolt, 16-bit lengths and the request size. */
    private static final List<Integer> BORDERLINE_SIZES =
            List.of(999, 1001, 8190, 8193, 32_768, 32_769, 65_536, 1_100_000, 1_572_800);

    /** Loopback only: members dial the URLs that they accept. */
    private static final List<String> BORDERLINE_URLS =
            List.of(
                    "",
                    " ",
                    "127.0.0.1:9",
                    "localhost",
                    "http://",
                    "http://127.0.0.1",
                    "http://127.0.0.1:",
                    "http://:9",
                    "http://127.0.0.1:0",
                    "http://127.0.0.1:65536",
                    "http://127.0.0.1:-1",
                    "http://127.0.0.1:9 ",
                    "\thttp://127.0.0.1:9\n",
                    "http://127.0.0.1:9/",
                    "http://127.0.0.1:9/a b",
                    "http://127.0.0.1:9?a=%",
                    "http://127.0.0.1:9#",
                    "http://user:pass word@127.0.0.1:9",
                    "http://127.0.0.1:9,http://127.0.0.1:10",
                    "HTTP://127.0.0.1:9",
                    "https://127.0.0.1:9",
                    "ftp://127.0.0.1:9",
                    "http://[::1]:9",
                    "http://[::1:9",
                    "http://[::1%25lo]:9",
                    "http://[]:9",
                    "http://127.0.0.1\0:9",
                    "unix:",
                    "unix://",
                    "unix://no-such-socket:9",
                    "unixs:///no/such socket|^",
                    "unix:///%00",
                    "unix:///" + "s".repeat(70_000));

    private final Random random;
    private boolean borderlineRequest;

    FuzzValues(Random random) {
        this.random = random;
    }

    /** Starts a request, and decides whether some of its fields get borderline values. */
    void beginRequest() {
        borderlineRequest = withPercentChance(45);
    }

    /** Returns whether the next field gets a borderline value. */
    boolean nextIsBorderline() {
        return borderlineRequest && withPercentChance(50);
    }

    boolean withPercentChance(int percent) {
        return random.nextInt(100) < percent;
    }

    int nextInt(int bound) {
        return random.nextInt(bound);
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(nextInt(choices.size()));
    }

    String oneOf(String... choices) {
        return choices[nextInt(choices.length)];
    }

    /** Returns one of the valid strings, or a borderline string. */
    String string(String... validStrings) {
        if (!nextIsBorderline()) return oneOf(validStrings);
        if (withPercentChance(30)) return "x".repeat(oneOf(BORDERLINE_SIZES));
        return oneOf("", " ", "\0", "a/b", "..", "_h", "\"\\{0}%s\n", "é😀", "\uffff", "\u2028");
    }

    /** Returns one of the valid strings as bytes, or borderline bytes. */
    byte[] bytes(String... validStrings) {
        if (nextIsBorderline() && withPercentChance(20)) {
            return new byte[] {(byte) 0xff, (byte) 0xff};
        }
        return string(validStrings).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the valid number, or one at which arithmetic on seconds or nanoseconds overflows. */
    long number(long validNumber) {
        if (!nextIsBorderline()) return validNumber;
        return oneOf(
                List.of(
                        0L,
                        1L,
                        -1L,
                        -2L,
                        validNumber + 1,
                        1L << 31,
                        9_000_000_000L,
                        9_000_000_001L,
                        9_223_372_037L,
                        18_446_744_074L,
                        Long.MAX_VALUE,
                        Long.MIN_VALUE));
    }

    /** Returns peer URLs at which no member listens; the list may be empty. */
    List<String> peerUrls() {
        List<String> urls = new ArrayList<>();
        for (int count = nextIsBorderline() ? oneOf(List.of(0, 2, 300)) : 1; count > 0; count--) {
            boolean borderlineUrl = borderlineRequest && count <= 2;
            urls.add(
                    borderlineUrl
                            ? oneOf(BORDERLINE_URLS)
                            : "http://127.0.0.1:" + (2 + nextInt(8)));
        }
        return urls;
    }

    /** Returns the bytes truncated, extended, or with one byte replaced. */
    byte[] corrupt(byte[] bytes) {
        int kind = bytes.length == 0 ? 0 : nextInt(3);
        int length =
                kind == 0 ? bytes.length + 1 : kind == 1 ? nextInt(bytes.length) : bytes.length;
        byte[] corruptedBytes = Arrays.copyOf(bytes, length);
        if (kind != 1) {
            corruptedBytes[kind == 0 ? length - 1 : nextInt(length)] = (byte) nextInt(256);
        }
        return corruptedBytes;
    }
}
