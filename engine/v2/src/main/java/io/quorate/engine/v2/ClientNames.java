package io.quorate.engine.v2;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The names of clients that show a certificate, where that counts. */
record ClientNames(Function<X509Certificate, Optional<String>> name) {
    Optional<String> of(Call call) {
        List<Certificate> shown = call.certificates();
        return !shown.isEmpty() && shown.getFirst() instanceof X509Certificate own
                ? name.apply(own)
                : Optional.empty();
    }
}
