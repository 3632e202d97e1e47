package io.quorate.engine.auth;

import java.util.Optional;

/** The signing algorithms that etcd accepts for JSON Web Tokens (RFC 7518, RFC 8037). */
enum JwtAlgorithm {
    RS256("RS256", Family.RSA, 0),
    RS384("RS384", Family.RSA, 0),
    RS512("RS512", Family.RSA, 0),
    PS256("PS256", Family.RSA_PSS, 0),
    PS384("PS384", Family.RSA_PSS, 0),
    PS512("PS512", Family.RSA_PSS, 0),
    ES256("ES256", Family.EC, 256),
    ES384("ES384", Family.EC, 384),
    ES512("ES512", Family.EC, 521),
    EDDSA("EdDSA", Family.ED, 0),
    HS256("HS256", Family.HMAC, 0),
    HS384("HS384", Family.HMAC, 0),
    HS512("HS512", Family.HMAC, 0);

    enum Family {
        RSA,
        RSA_PSS,
        EC,
        ED,
        HMAC
    }

    /** The name used in the flag and in the token header. */
    final String jwsName;

    final Family family;

    /** The curve size in bits for ECDSA, otherwise 0. */
    final int curveBits;

    JwtAlgorithm(String jwsName, Family family, int curveBits) {
        this.jwsName = jwsName;
        this.family = family;
        this.curveBits = curveBits;
    }

    static Optional<JwtAlgorithm> fromJwsName(String jwsName) {
        for (JwtAlgorithm algorithm : values()) {
            if (algorithm.jwsName.equals(jwsName)) {
                return Optional.of(algorithm);
            }
        }
        return Optional.empty();
    }
}
