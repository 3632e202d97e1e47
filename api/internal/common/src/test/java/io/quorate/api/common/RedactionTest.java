package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

import java.util.List;

class RedactionTest {
    @Test
    void userInformationIsMasked() {
        for (String userInfo :
                List.of("token", "u:p", "u:p@ss", "u:p/a,s\"s", ":p", "u:" + "p".repeat(1024))) {
            assertEquals(
                    "bad URL http://a:1,https://***@b:2/x: why",
                    Redaction.maskUrlCredentials(
                            "bad URL http://a:1,https://" + userInfo + "@b:2/x: why"));
        }
    }

    @Test
    void parseErrorDoesNotQuoteAPartOfThePassword() {
        for (String password : List.of("XYZ/a", "XYZ?a", "XYZ#a", "a%XYZ", "X\"YZ/a")) {
            String url = "http://u:" + password + "@h:1";
            InvalidValueException error =
                    assertThrows(InvalidValueException.class, () -> MemberUrl.parse(url));
            String maskedMessage =
                    Redaction.maskUrlCredentials(
                            "invalid value " + url + " for flag: " + error.getMessage());
            assertFalse(maskedMessage.contains("X") || maskedMessage.contains("Y"), maskedMessage);
        }
    }

    @Test
    void otherTextIsUnchanged() {
        for (String text : List.of("http://a:1 for a@b", "unix://@abstract", "http://a/b@c")) {
            assertEquals(text, Redaction.maskUrlCredentials(text));
        }
    }
}
