package io.quorate.engine.service.v2.auth;

import io.quorate.engine.service.v2.protocol.V2RequestContext;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Maps a client certificate to a user name, if certificate authentication is enabled. */
public record CertificateUserMapper(Function<X509Certificate, Optional<String>> mapper) {
    Optional<String> userOf(V2RequestContext requestContext) {
        List<Certificate> chain = requestContext.certificates();
        return !chain.isEmpty() && chain.getFirst() instanceof X509Certificate leaf
                ? mapper.apply(leaf)
                : Optional.empty();
    }
}
