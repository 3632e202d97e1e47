package io.quorate.engine.service.v2.protocol;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Attributes;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.RawRequest;
import io.quorate.engine.service.v2.auth.AccountJson;
import io.quorate.engine.service.v2.auth.V2Role;
import io.quorate.engine.service.v2.auth.V2User;
import io.quorate.engine.service.v2.cluster.MembersResource;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz targets for the paths, forms and JSON bodies of the v2 API. */
class RequestFuzzTest {
    /** Treats each input line as a PUT: the request target, a space and the form. */
    @FuzzTarget(allowedExceptions = KeyException.class)
    void keys(byte[] input) {
        var store = new V2Store();
        for (String line : new String(input, ISO_8859_1).split("\n")) {
            String[] parts = line.split(" ", 2);
            var head =
                    new HttpRequest(
                            "PUT",
                            KeyRequest.PREFIX + "/" + parts[0],
                            List.of("content-type", "application/x-www-form-urlencoded"),
                            Attributes.EMPTY);
            String path = PercentEncoding.decodePathToLatin1(head.path());
            assertEquals(
                    path, PercentEncoding.decodePathToLatin1(PercentEncoding.encodePath(path)));
            byte[] form = parts.length == 2 ? parts[1].getBytes(ISO_8859_1) : new byte[0];
            KeyRequest request =
                    KeyRequest.of(
                            new V2RequestContext(
                                    new RawRequest(head, form, form.length, () -> false)),
                            1L << 60,
                            1 << 20);
            store.apply(
                    request.recursive() ? request.toDeleteCommand() : request.toPutCommand(),
                    V2RecordSink.DISCARD);
        }
    }

    static List<String> keysSeeds() {
        return List.of(
                "a/b%C3%A9?prevExist=false value=x+y%21&ttl=5\na/b%C3%A9?refresh=true ttl=9",
                "d?dir=true\nd/e?prevIndex=3&prevValue=v&noValueOnSuccess=1\nd?recursive=t");
    }

    @FuzzTarget(
            allowedExceptions = IllegalArgumentException.class,
            maxLength = 256,
            saveGeneratedInputs = false)
    void member(byte[] input) {
        MembersResource.parsePeerUrls(new String(input, UTF_8));
    }

    static List<String> memberSeeds() {
        return List.of("{\"name\":\"a\",\"peerURLs\":[\"http://a:2380\",\"http://b:2380\"]}");
    }

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void accounts(byte[] input) {
        String text = new String(input, UTF_8);
        V2User user = AccountJson.parseUser(text);
        assertEquals(
                user, assertDoesNotThrow(() -> AccountJson.parseUser(AccountJson.toJson(user))));
        V2Role role = AccountJson.parseRole(text);
        assertEquals(
                role, assertDoesNotThrow(() -> AccountJson.parseRole(AccountJson.toJson(role))));
    }

    static List<String> accountsSeeds() {
        return List.of(
                "{\"user\":\"alice\",\"password\":\"p\",\"roles\":[\"r\"],\"revoke\":null}",
                "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[\"/a*\"],\"write\":[]}}}");
    }
}
