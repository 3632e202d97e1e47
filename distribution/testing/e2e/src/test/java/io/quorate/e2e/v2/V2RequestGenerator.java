package io.quorate.e2e.v2;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Generates random {@code /v2/keys} requests, mostly writes and some invalid. It uses few names and
 * values so that requests collide. TTLs are long enough that nothing expires.
 */
final class V2RequestGenerator {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final List<String> UNUSUAL_NAMES =
            List.of(
                    "_h", "x%20y", "%C3%A9", "a%2Fb", "a+b", "a;b", "%FF", "..", ".", "",
                    "%3Cb%3E");
    private static final List<String> UNUSUAL_VALUES =
            List.of(
                    "",
                    "%3Cb%3E%26%22%5C%2F",
                    "%C3%A9+%F0%9F%98%80",
                    "%FF%FEx%C3",
                    "a%0Ab%09c%0D%00%7F%1F",
                    "%E2%80%A8%E2%80%A9",
                    "\u00c3\u00a9",
                    "1;2",
                    "%zz",
                    "%4",
                    "x=y",
                    "long".repeat(300));
    private static final List<String> UNUSUAL_BOOLEANS =
            List.of("", "yes", "1", "0", "T", "f", "TRUE", "False", "tRUE", "+1", "%74rue");
    private static final List<String> UNUSUAL_NUMBERS =
            List.of(
                    "",
                    "x",
                    "-1",
                    "+1",
                    "1.5",
                    "%201",
                    "0",
                    "007",
                    "0x1",
                    "1_0",
                    "99999999999999999999");
    private static final List<String> UNUSUAL_CONTENT_TYPES =
            List.of(
                    "",
                    "text/plain",
                    "application/json",
                    "Application/X-WWW-Form-Urlencoded; charset=UTF-8",
                    "multipart/form-data");

    private final Random random;

    /** The last modified index observed for each path. */
    private final Map<String, Long> modifiedIndexes = new HashMap<>();

    V2RequestGenerator(long seed) {
        random = new Random(seed);
    }

    V2Request next() {
        int roll = random.nextInt(100);
        if (roll < 50) return buildRequest("PUT", putParameters());
        if (roll < 70) return buildRequest("GET", getParameters());
        if (roll < 85) return buildRequest("DELETE", deleteParameters());
        if (roll < 95) return buildRequest("POST", postParameters());
        if (roll < 98) return buildRequest("HEAD", getParameters());
        return buildRequest(pick(List.of("PATCH", "OPTIONS", "BREW")), List.of());
    }

    /** Records a response, so that later conditional requests can match. */
    void recordResponse(V2Request request, V2Response response) {
        modifiedIndexes.put(path(request), response.modifiedIndex());
    }

    private static String path(V2Request request) {
        return request.target().replaceAll("\\?.*", "");
    }

    private String path() {
        StringBuilder path = new StringBuilder();
        for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
            path.append('/').append(oneIn(20) ? pick(UNUSUAL_NAMES) : pick(NAMES));
        }
        return path.toString();
    }

    /** Returns a path to watch. */
    String randomWatchPath() {
        String path = "/" + pick(NAMES);
        return random.nextBoolean() ? path : path + "/" + pick(NAMES);
    }

    /** Returns a {@code waitIndex}: none, one in the past, or one in the future. */
    long randomWaitIndex(long lastIndex) {
        return switch (random.nextInt(4)) {
            case 0 -> Math.max(1, lastIndex - random.nextInt(1100));
            case 1 -> lastIndex + 1 + random.nextInt(10);
            default -> 0;
        };
    }

    boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private V2Request buildRequest(String method, List<String> parameters) {
        String path = oneIn(30) ? pick(List.of("", "/", "/a/")) : path();
        List<String> queryParameters = new ArrayList<>();
        List<String> bodyParameters = new ArrayList<>();
        boolean hasFormBody = method.startsWith("P") && !oneIn(10);
        for (String parameter : parameters) {
            boolean sendInBody = hasFormBody && !oneIn(10);
            (sendInBody ? bodyParameters : queryParameters)
                    .add(withRandomValue(parameter, "/v2/keys" + path));
            // Sometimes put the parameter in both the query and the body, to test precedence.
            if (oneIn(50)) queryParameters.add(withRandomValue(parameter, ""));
        }
        Collections.shuffle(queryParameters, random);
        String target =
                "/v2/keys"
                        + path
                        + (queryParameters.isEmpty() ? "" : "?" + joinParameters(queryParameters));
        String body = joinParameters(bodyParameters);
        String contentType =
                body.isEmpty()
                        ? ""
                        : oneIn(40) ? pick(UNUSUAL_CONTENT_TYPES) : V2Request.FORM_CONTENT_TYPE;
        return new V2Request(method, target, contentType, body);
    }

    private String joinParameters(List<String> parameters) {
        return String.join(oneIn(100) ? "&&" : "&", parameters).replace(" ", "%20");
    }

    /**
     * Appends a random value to a parameter of the form {@code name=}. Returns any other parameter
     * unchanged.
     */
    private String withRandomValue(String parameter, String path) {
        if (!parameter.endsWith("=")) return parameter;
        return parameter
                + switch (parameter) {
                    case "value=", "prevValue=" ->
                            oneIn(12) ? pick(UNUSUAL_VALUES) : pick(List.of("1", "2", "3"));
                    case "ttl=" ->
                            oneIn(10)
                                    ? pick(UNUSUAL_NUMBERS.subList(0, 6))
                                    : "" + randomTtlSeconds(random);
                    case "prevIndex=" ->
                            oneIn(8)
                                    ? pick(UNUSUAL_NUMBERS)
                                    : ""
                                            + (modifiedIndexes.getOrDefault(path, 5L)
                                                    + (oneIn(4) ? 1 : 0));
                    case "waitIndex=" -> pick(UNUSUAL_NUMBERS);
                    default -> oneIn(15) ? pick(UNUSUAL_BOOLEANS) : oneIn(3) ? "false" : "true";
                };
    }

    private static int randomTtlSeconds(Random random) {
        return 3600 * (1 + random.nextInt(1000));
    }

    private List<String> putParameters() {
        List<String> parameters = new ArrayList<>();
        if (!oneIn(6)) parameters.add("value=");
        if (oneIn(5)) parameters.add("ttl=");
        if (oneIn(5)) parameters.add("dir=");
        if (oneIn(4)) parameters.add("prevExist=");
        if (oneIn(5)) parameters.add("prevValue=");
        if (oneIn(5)) parameters.add("prevIndex=");
        if (oneIn(12)) addRefreshParameter(parameters);
        if (oneIn(12)) parameters.add("noValueOnSuccess=");
        addIrrelevantParameters(parameters);
        return parameters;
    }

    private void addRefreshParameter(List<String> parameters) {
        parameters.add("refresh=");
        if (!oneIn(5)) parameters.remove("value=");
        if (!oneIn(5) && !parameters.contains("ttl=")) parameters.add("ttl=");
    }

    private List<String> getParameters() {
        List<String> parameters = new ArrayList<>();
        if (oneIn(2)) parameters.add("recursive=");
        if (oneIn(2)) parameters.add("sorted=true");
        if (oneIn(4)) parameters.add("quorum=");
        addIrrelevantParameters(parameters);
        return parameters;
    }

    private List<String> deleteParameters() {
        List<String> parameters = new ArrayList<>();
        if (oneIn(3)) parameters.add("dir=");
        if (oneIn(3)) parameters.add("recursive=");
        if (oneIn(4)) parameters.add("prevValue=");
        if (oneIn(4)) parameters.add("prevIndex=");
        addIrrelevantParameters(parameters);
        return parameters;
    }

    private List<String> postParameters() {
        List<String> parameters = new ArrayList<>();
        parameters.add("value=");
        if (oneIn(4)) parameters.add("ttl=");
        if (oneIn(8)) parameters.add("dir=");
        addIrrelevantParameters(parameters);
        return parameters;
    }

    /** Occasionally adds parameters that do not apply to the method, or are unknown. */
    private void addIrrelevantParameters(List<String> parameters) {
        if (oneIn(60)) parameters.add("stream=");
        if (oneIn(60)) parameters.add("waitIndex=");
        if (oneIn(60)) parameters.add("wait=false");
        if (oneIn(60)) parameters.add("recursive=");
        if (oneIn(60)) parameters.add("sorted=");
        if (oneIn(60)) parameters.add("unknown=1");
        if (oneIn(60)) parameters.add("value");
        if (oneIn(60)) parameters.add("");
    }
}
