package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Sends WebSocket requests as a browser does to Quorate and etcd, and compares the messages. */
@Timeout(120)
final class WebSocketIT {
    private static final int TIMEOUT_SECONDS = 60;
    private static final String CREATE = "{\"create_request\":{\"key\":\"Zm9v\"}}";

    /** Fields that differ between servers, and the optional spaces in etcd's JSON. */
    private static final Pattern VARIABLE_TEXT =
            Pattern.compile("(?<=\"(cluster_id|member_id|raft_term)\":)\"\\d+\"|(?<=[,:]) ");

    @RegisterExtension final Members members = Members.perTest();

    private static final class MessageListener implements WebSocket.Listener {
        private final LinkedBlockingQueue<String> receivedMessages = new LinkedBlockingQueue<>();
        private final StringBuilder message = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
            message.append(data);
            if (last) {
                receivedMessages.add(message.toString());
                message.setLength(0);
            }
            socket.request(1);
            return null;
        }

        String next() throws InterruptedException {
            String next = receivedMessages.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            return VARIABLE_TEXT.matcher(String.valueOf(next)).replaceAll("");
        }
    }

    @Test
    @Tag("GW-13")
    void watchWithTokenInSubprotocolMatchesEtcd() throws Exception {
        List<List<String>> transcript = new ArrayList<>();
        for (Path server : List.of(Binaries.etcd37(), Binaries.quorate())) {
            transcript.add(runWatch(members.start("member", server)));
        }
        assertEquals(transcript.getFirst(), transcript.getLast());
        assertTrue(
                transcript.getLast().get(1).contains("\"value\":\"YmFy\""), transcript::toString);
        assertTrue(
                transcript.getLast().getLast().contains("user name is empty"),
                transcript::toString);
    }

    private static List<String> runWatch(Member member) throws Exception {
        String root = "{\"name\":\"root\",\"password\":\"pw\"}";
        post(member, "auth/user/add", root);
        post(member, "auth/role/add", "{\"name\":\"root\"}");
        post(member, "auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
        post(member, "auth/enable", "{}");
        String token =
                post(member, "auth/authenticate", root)
                        .replaceAll("(?s).*\"token\": ?\"([^\"]*)\".*", "$1");
        List<String> transcript = new ArrayList<>();
        HttpClient browser = HttpClient.newHttpClient();
        try {
            MessageListener messages = new MessageListener();
            WebSocket socket = open(browser, member, messages, "Bearer", token);
            assertEquals("Bearer", socket.getSubprotocol());
            socket.sendText(CREATE, true).join();
            transcript.add(messages.next());
            post(member, "kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}", token);
            transcript.add(messages.next());
            // A message may be fragmented, and one socket may carry several requests.
            socket.sendText("{\"create_request\":", false).join();
            socket.sendText("{\"key\":\"YmFy\"}}", true).join();
            transcript.add(messages.next());
            MessageListener anonymousMessages = new MessageListener();
            WebSocket anonymous = open(browser, member, anonymousMessages);
            anonymous.sendText(CREATE, true).join();
            transcript.add(anonymousMessages.next());
        } finally {
            browser.shutdownNow();
        }
        return transcript;
    }

    private static WebSocket open(
            HttpClient browser, Member member, MessageListener messages, String... protocols) {
        WebSocket.Builder socket = browser.newWebSocketBuilder();
        if (protocols.length > 0) socket.subprotocols(protocols[0], protocols[1]);
        URI url = URI.create("ws://" + member.endpoint() + "/v3/watch");
        return socket.buildAsync(url, messages).join();
    }

    private static String post(Member member, String path, String body, String... token) {
        List<String> command = new ArrayList<>(List.of("curl", "-s", "-d", body));
        for (String value : token) command.addAll(List.of("-H", "Authorization: " + value));
        command.add("http://" + member.endpoint() + "/v3/" + path);
        return Exec.run(command, Map.of(), "").stdout();
    }
}
