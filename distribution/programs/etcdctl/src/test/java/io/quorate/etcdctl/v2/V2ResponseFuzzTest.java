package io.quorate.etcdctl.v2;

import io.quorate.api.common.Latin1Strings;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;
import java.util.Map;

/** Fuzz target for the responses of the v2 API. */
class V2ResponseFuzzTest {
    /**
     * Parses the input as a response body. The first byte selects the type: {@code e} for an error,
     * {@code m} for a member, and any other for an event.
     */
    @FuzzTarget(allowedExceptions = V2Exception.class)
    void response(byte[] input) throws V2Exception {
        if (input.length == 0) return;
        int status = input[0] == 'e' ? 404 : 200;
        var response =
                new HttpExchange.V2Response(status, Map.of(), Latin1Strings.of(input).substring(1));
        if (input[0] == 'm') V2Client.parseBody(response, V2Member::read);
        else V2Event.fromResponse(response).toJson();
    }

    static List<String> responseSeeds() {
        return List.of(
                """
                k{"action":"get","node":{"key":"/d","dir":true,"nodes":[{"key":"/d/a","value":"b",
                "createdIndex":1,"modifiedIndex":2,"expiration":"2100-01-01T00:00:00Z","ttl":5}]},
                "prevNode":{"key":"/d"}}
                """,
                "m{\"id\":\"a1\",\"name\":\"a\",\"peerURLs\":[\"http://a:1\"],\"clientURLs\":null}");
    }
}
