package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Sends the same JSON gateway requests to Quorate and etcd. The responses must be equal except for
 * terms, TTLs and tokens.
 */
@Tag("ci")
final class JsonDifferentialIT {
    private static final String PEER_URL = "http://127.0.0.1:2380";
    private static final Pattern REQUEST_LINE = Pattern.compile("(?:(\\d+) lines )?(\\S+) ?(.*)");
    private static final List<String> COMPARED_HEADERS =
            List.of("content-type", "grpc-metadata-content-type", "access-control-allow-origin");

    /** Fields whose values differ between servers. */
    private static final Pattern VARIABLE_FIELDS =
            Pattern.compile("\"(raft_term|TTL|token)\":(\"[^\"]*\"|\\d+)");

    /** Spaces that etcd's JSON library inserts or omits depending on the build. */
    private static final Pattern OPTIONAL_SPACE = Pattern.compile("(?<=[,:])[ \u00a0]");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("GW-02")
    @Tag("GW-15")
    @Tag("GW-16")
    @Tag("GW-17")
    @Tag("GW-18")
    @Tag("GW-19")
    @Tag("GW-20")
    @Tag("GW-21")
    @Tag("GW-24")
    @Tag("LE-13")
    void everyResponseMatchesEtcd() throws IOException, InterruptedException {
        String[] flags = {
            "--initial-advertise-peer-urls=" + PEER_URL, "--initial-cluster=m1=" + PEER_URL
        };
        Member etcd = members.start("etcd", Binaries.etcd37(), flags);
        Member quorate = members.start("quorate", Binaries.quorate(), flags);
        List<String> expected = new ArrayList<>();
        List<String> actual = new ArrayList<>();
        try (HttpClient client = HttpClient.newHttpClient()) {
            for (String requestLine : requestLines()) {
                expected.add(requestLine + "\n  " + send(client, etcd, requestLine));
                actual.add(requestLine + "\n  " + send(client, quorate, requestLine));
            }
        }
        assertEquals(String.join("\n", expected), String.join("\n", actual));
    }

    /**
     * Returns the requests in {@code requests.txt}, plus a transaction for every combination of
     * comparison target and result.
     */
    private static List<String> requestLines() throws IOException {
        List<String> requestLines = new ArrayList<>();
        try (InputStream file =
                JsonDifferentialIT.class.getResourceAsStream("/json/requests.txt")) {
            String text = new String(file.readAllBytes(), StandardCharsets.UTF_8);
            text.lines().filter(line -> !line.startsWith("#")).forEach(requestLines::add);
        }
        List<String> targets =
                List.of(
                        "\"VERSION\",\"version\":\"1\"",
                        "\"CREATE\",\"create_revision\":\"2\"",
                        "\"MOD\",\"mod_revision\":2",
                        "\"VALUE\",\"value\":\"MQ==\"",
                        "\"LEASE\",\"lease\":\"0\"");
        for (String target : targets) {
            for (String result : List.of("EQUAL", "GREATER", "LESS", "NOT_EQUAL")) {
                for (String key : List.of("YQ==", "bm9uZQ==")) {
                    requestLines.add(
                            "/v3/kv/txn {\"compare\":[{\"key\":\"%s\",\"result\":\"%s\",\"target\":%s}]}"
                                    .formatted(key, result, target));
                }
            }
        }
        return requestLines;
    }

    private static String send(HttpClient client, Member member, String requestLine)
            throws IOException, InterruptedException {
        Matcher parts = REQUEST_LINE.matcher(requestLine);
        if (!parts.matches()) throw new IllegalArgumentException(requestLine);
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + parts.group(2)))
                        .version(HttpClient.Version.HTTP_1_1)
                        .POST(BodyPublishers.ofString(parts.group(3)))
                        .build();
        HttpResponse<InputStream> response;
        try {
            response = client.send(request, BodyHandlers.ofInputStream());
        } catch (IOException e) {
            throw new IOException("no response to " + requestLine + member.diagnostics(), e);
        }
        String body;
        try (BufferedReader lines =
                new BufferedReader(
                        new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
            long maxLines =
                    parts.group(1) == null ? Long.MAX_VALUE : Long.parseLong(parts.group(1));
            body = lines.lines().limit(maxLines).collect(Collectors.joining("\n  "));
        }
        String headers =
                COMPARED_HEADERS.stream()
                        .map(name -> response.headers().firstValue(name).orElse("-"))
                        .collect(Collectors.joining(", "));
        String normalized =
                VARIABLE_FIELDS
                        .matcher(body)
                        .replaceAll("\"$1\":*")
                        .replace(member.endpoint(), "URL");
        return response.statusCode()
                + " "
                + headers
                + "\n  "
                + OPTIONAL_SPACE.matcher(normalized).replaceAll("");
    }
}
