package io.quorate.etcdctl.v2;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.Latin1Strings;
import io.quorate.etcdctl.v2.HttpExchange.V2Response;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A member as returned by {@code /v2/members}.
 *
 * @param id the ID in hexadecimal
 * @param name empty if the member has not started yet
 */
record V2Member(String id, String name, List<String> peerUrls, List<String> clientUrls) {
    static final String MEMBERS_PATH = "/v2/members";
    private static final int OK = 200;

    /** Lists all members. */
    static List<V2Member> list(V2Client client, Duration timeout) throws V2Exception {
        V2Response response = requireOk(client.send(V2Request.get(MEMBERS_PATH), timeout));
        return V2Client.parseBody(response, V2Member::readMembers);
    }

    /** Returns the current leader. */
    static V2Member getLeader(V2Client client, Duration timeout) throws V2Exception {
        V2Response response =
                requireOk(client.send(V2Request.get(MEMBERS_PATH + "/leader"), timeout));
        return V2Client.parseBody(response, V2Member::read);
    }

    private static V2Response requireOk(V2Response response) throws V2Exception {
        if (response.status() == OK) return response;
        throw new V2Exception(Stage.RECEIVED, "unexpected status code " + response.status());
    }

    private static List<V2Member> readMembers(JsonReader json) {
        List<V2Member> members = new ArrayList<>();
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            if (!json.name().equals("members")) {
                json.skip();
                continue;
            }
            for (boolean hasNextMember = json.beginArray();
                    hasNextMember;
                    hasNextMember = json.moreElements()) {
                members.add(read(json));
            }
        }
        return members;
    }

    static V2Member read(JsonReader json) {
        String id = "";
        String name = "";
        List<String> peerUrls = List.of();
        List<String> clientUrls = List.of();
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            switch (json.name()) {
                case "id" -> id = json.string();
                case "name" -> name = Latin1Strings.encodeUtf8(json.string());
                case "peerURLs" -> peerUrls = V2Client.readStrings(json);
                case "clientURLs" -> clientUrls = V2Client.readStrings(json);
                default -> json.skip();
            }
        }
        return new V2Member(id, name, peerUrls, clientUrls);
    }
}
