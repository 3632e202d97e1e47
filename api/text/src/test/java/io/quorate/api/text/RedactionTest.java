package io.quorate.api.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;

class RedactionTest {
    @Test
    void userInformationIsMasked() {
        for (String user :
                List.of("token", "u:p", "u:p@ss", "u:p/a,s\"s", ":p", "u:" + "p".repeat(1024))) {
            assertEquals(
                    "bad URL http://a:1,https://***@b:2/x: why",
                    Redaction.urlCredentials("bad URL http://a:1,https://" + user + "@b:2/x: why"));
        }
    }

    @Test
    void otherTextIsUnchanged() {
        for (String text : List.of("http://a:1 for a@b", "unix://@abstract", "http://a/b@c")) {
            assertEquals(text, Redaction.urlCredentials(text));
        }
    }
}
