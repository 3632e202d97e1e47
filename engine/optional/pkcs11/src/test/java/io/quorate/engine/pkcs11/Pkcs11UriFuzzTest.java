package io.quorate.engine.pkcs11;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.security.KeyException;
import java.util.List;

class Pkcs11UriFuzzTest {
    @FuzzTarget(allowedExceptions = KeyException.class)
    void uri(byte[] input) throws KeyException {
        Pkcs11Uri uri = Pkcs11Uri.parse("pkcs11:" + new String(input, UTF_8));
        uri.allows("token", "etcd  ");
    }

    static List<String> uriSeeds() {
        return List.of("token=etcd;id=%00%ff;type=private?module-path=/m&pin-source=file:/a%20b");
    }
}
