package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the examples of docs/reference/json-api.md verbatim, except for the port. */
@Tag("ci")
final class JsonGuideIT {
    private static final Path GUIDE = Path.of("../../../docs/reference/json-api.md");
    private static final Pattern EXAMPLE =
            Pattern.compile("(?ms)^```sh\\n(.*?)^```\\n\\n```json\\n(.*?)^```$");
    private static final Pattern VARIABLE_FIELDS =
            Pattern.compile("\"(cluster_id|member_id|raft_term)\":\"\\d+\"");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("GW-23")
    void guideExamplesProduceDocumentedOutput() throws IOException {
        Member member = members.start("guide", Binaries.quorate());
        Matcher example = EXAMPLE.matcher(Files.readString(GUIDE));
        int exampleCount = 0;
        while (example.find()) {
            String script = example.group(1).replace("127.0.0.1:2379", member.endpoint());
            Exec.Result result = Exec.run(List.of("sh", "-ec", script), Map.of(), "");
            assertEquals(normalize(example.group(2)), normalize(result.stdout()), script);
            exampleCount++;
        }
        assertEquals(5, exampleCount);
    }

    @Test
    @Tag("GW-01")
    @Tag("FL-26")
    void disabledGatewayReturnsNotFound() {
        Member member = members.start("off", Binaries.quorate(), "--enable-grpc-gateway=false");
        for (String path : List.of("/v3/kv/range", "/console/v3/kv/range", "/v2/keys")) {
            String url = "http://" + member.endpoint() + path;
            List<String> curlCommand = List.of("curl", "-s", "-w", "%{http_code}", url, "-d", "{}");
            assertEquals("404 page not found\n404", Exec.run(curlCommand, Map.of(), "").stdout());
        }
    }

    private static String normalize(String response) {
        // The spacing in etcd's JSON differs between builds.
        return VARIABLE_FIELDS
                .matcher(response.replace(", \"", ",\""))
                .replaceAll("\"$1\":*")
                .strip();
    }
}
