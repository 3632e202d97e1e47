package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The examples of docs/reference/json-api.md, typed in as they stand there, but for the port. */
@Timeout(120)
final class JsonGuideTest {
    private static final Path GUIDE = Path.of("../../docs/reference/json-api.md");
    private static final Pattern EXAMPLE =
            Pattern.compile("(?ms)^```sh\\n(.*?)^```\\n\\n```json\\n(.*?)^```$");
    private static final Pattern OWN =
            Pattern.compile("\"(cluster_id|member_id|raft_term)\":\"\\d+\"");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("GW-23")
    void examplesOfTheGuideAnswerAsItSays() throws IOException {
        Member member = members.start("guide", Binaries.ours());
        Matcher example = EXAMPLE.matcher(Files.readString(GUIDE));
        int examples = 0;
        while (example.find()) {
            String script = example.group(1).replace("127.0.0.1:2379", member.endpoint());
            Exec.Outcome outcome = Exec.run(List.of("sh", "-ec", script), Map.of(), "");
            assertEquals(same(example.group(2)), same(outcome.out()), script);
            examples++;
        }
        assertEquals(5, examples);
    }

    @Test
    @Tag("GW-01")
    void switchedOffThereIsNoSuchPage() {
        Member member = members.start("off", Binaries.ours(), "--enable-grpc-gateway=false");
        String url = "http://" + member.endpoint() + "/v3/kv/range";
        List<String> call = List.of("curl", "-s", "-w", "%{http_code}", url, "-d", "{}");
        assertEquals("404 page not found\n404", Exec.run(call, Map.of(), "").out());
    }

    private static String same(String answer) {
        // etcd's blanks differ from build to build.
        return OWN.matcher(answer.replace(", \"", ",\"")).replaceAll("\"$1\":*").strip();
    }
}
