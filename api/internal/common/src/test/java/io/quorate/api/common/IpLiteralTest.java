package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetAddress;
import java.util.Optional;

final class IpLiteralTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "0.0.0.0",
                "10.20.30.40",
                "255.255.255.255",
                "::",
                "::1",
                "FE80::a",
                "1:2:3:4:5:6:7:8",
                "1:2:3:4:5:6:7::",
                "::1.2.3.4",
                "::ffff:1.2.3.4",
                "::ffff:102:304"
            })
    void literalYieldsSameAddressAsJdkParser(String text) {
        // The string form also shows that the address has no host name and no zone.
        assertEquals(
                InetAddress.ofLiteral(text).toString(),
                IpLiteral.parse(text).orElseThrow().toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "localhost",
                "127.1",
                "2130706433",
                "010.0.0.1",
                "256.0.0.1",
                "1.2.3.999",
                "[::1]",
                "fe80::1%1",
                ":::",
                "a:b:c",
                "1::2::3",
                "1:2:3:4:5:6:7:8:9",
                "::ffff:1.2.3.256"
            })
    void otherTextIsRejected(String text) {
        assertEquals(Optional.empty(), IpLiteral.parse(text));
    }
}
