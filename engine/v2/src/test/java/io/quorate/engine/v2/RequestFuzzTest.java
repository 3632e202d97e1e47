package io.quorate.engine.v2;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Attributes;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.rest.RawRequest;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeRows;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz targets for the paths, forms and JSON bodies of the v2 API. */
class RequestFuzzTest {
    /** Each line is a PUT with its target and, after a space, its form. */
    @FuzzTarget(rejects = KeyFailure.class)
    void keys(byte[] input) {
        var tree = new Tree();
        for (String line : new String(input, ISO_8859_1).split("\n")) {
            String[] parts = line.split(" ", 2);
            var head =
                    new HttpRequest(
                            "PUT",
                            KeyRequest.PREFIX + "/" + parts[0],
                            List.of("content-type", "application/x-www-form-urlencoded"),
                            Attributes.EMPTY);
            String path = PercentCode.pathBytes(head.path());
            assertEquals(path, PercentCode.pathBytes(PercentCode.encodePath(path)));
            byte[] form = parts.length == 2 ? parts[1].getBytes(ISO_8859_1) : new byte[0];
            KeyRequest request = KeyRequest.of(new Call(new RawRequest(head, form)), 1L << 60);
            tree.apply(request.recursive() ? request.delete() : request.put(), TreeRows.NOWHERE);
        }
    }

    static List<String> keysSeeds() {
        return List.of(
                "a/b%C3%A9?prevExist=false value=x+y%21&ttl=5\na/b%C3%A9?refresh=true ttl=9",
                "d?dir=true\nd/e?prevIndex=3&prevValue=v&noValueOnSuccess=1\nd?recursive=t");
    }

    @FuzzTarget(rejects = IllegalArgumentException.class, maxLength = 256, saveGenerated = false)
    void member(byte[] input) {
        MembersResource.urls(new String(input, UTF_8));
    }

    static List<String> memberSeeds() {
        return List.of("{\"name\":\"a\",\"peerURLs\":[\"http://a:2380\",\"http://b:2380\"]}");
    }

    @FuzzTarget(rejects = IllegalArgumentException.class)
    void accounts(byte[] input) {
        String text = new String(input, UTF_8);
        User user = AccountJson.user(text);
        assertEquals(user, assertDoesNotThrow(() -> AccountJson.user(AccountJson.text(user))));
        Role role = AccountJson.role(text);
        assertEquals(role, assertDoesNotThrow(() -> AccountJson.role(AccountJson.text(role))));
    }

    static List<String> accountsSeeds() {
        return List.of(
                "{\"user\":\"alice\",\"password\":\"p\",\"roles\":[\"r\"],\"revoke\":null}",
                "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[\"/a*\"],\"write\":[]}}}");
    }
}
