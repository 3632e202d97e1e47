package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
@Tag("ci")
final class WebSocketIT {
    private static final int TIMEOUT_SECONDS = 60;
    private static final String WATCH_CREATE_JSON = "{\"create_request\":{\"key\":\"Zm9v\"}}";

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
        List<List<String>> transcripts = new ArrayList<>();
        for (Path server : List.of(Binaries.etcd37(), Binaries.quorate())) {
            transcripts.add(runWatch(members.start("member", server)));
        }
        assertEquals(transcripts.getFirst(), transcripts.getLast());
        assertTrue(
                transcripts.getLast().get(1).contains("\"value\":\"YmFy\""), transcripts::toString);
        assertTrue(
                transcripts.getLast().getLast().contains("user name is empty"),
                transcripts::toString);
    }

    private static List<String> runWatch(Member member) throws Exception {
        String rootCredentials = "{\"name\":\"root\",\"password\":\"pw\"}";
        post(member, "auth/user/add", rootCredentials);
        post(member, "auth/role/add", "{\"name\":\"root\"}");
        post(member, "auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
        post(member, "auth/enable", "{}");
        String token =
                post(member, "auth/authenticate", rootCredentials)
                        .replaceAll("(?s).*\"token\": ?\"([^\"]*)\".*", "$1");
        List<String> transcript = new ArrayList<>();
        HttpClient httpClient = HttpClient.newHttpClient();
        try {
            MessageListener listener = new MessageListener();
            WebSocket socket = open(httpClient, member, listener, "Bearer", token);
            assertEquals("Bearer", socket.getSubprotocol());
            socket.sendText(WATCH_CREATE_JSON, true).join();
            transcript.add(listener.next());
            post(member, "kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}", token);
            transcript.add(listener.next());
            // A message may be fragmented, and one socket may carry several requests.
            socket.sendText("{\"create_request\":", false).join();
            socket.sendText("{\"key\":\"YmFy\"}}", true).join();
            transcript.add(listener.next());
            MessageListener anonymousListener = new MessageListener();
            WebSocket anonymousSocket = open(httpClient, member, anonymousListener);
            anonymousSocket.sendText(WATCH_CREATE_JSON, true).join();
            transcript.add(anonymousListener.next());
        } finally {
            httpClient.shutdownNow();
        }
        return transcript;
    }

    private static WebSocket open(
            HttpClient httpClient, Member member, MessageListener listener, String... protocols) {
        WebSocket.Builder builder = httpClient.newWebSocketBuilder();
        if (protocols.length > 0) builder.subprotocols(protocols[0], protocols[1]);
        URI url = URI.create("ws://" + member.endpoint() + "/v3/watch");
        return builder.buildAsync(url, listener).join();
    }

    private static String post(Member member, String path, String body, String... token) {
        List<String> command = new ArrayList<>(List.of("curl", "-s", "-d", body));
        for (String value : token) command.addAll(List.of("-H", "Authorization: " + value));
        command.add("http://" + member.endpoint() + "/v3/" + path);
        return Exec.run(command, Map.of(), "").stdout();
    }
}
