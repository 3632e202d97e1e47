package io.quorate.api.tls.x509;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The certificate signature algorithms that Go's {@code crypto/x509} accepts. */
public final class SignatureAlgorithms {
    private static final String PKCS1 = "1.2.840.113549.1.1.";
    private static final String ECDSA = "1.2.840.10045.4.";
    private static final String PSS = PKCS1 + "10";

    /** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, and Ed25519. */
    private static final Set<String> ACCEPTED =
            Set.of(
                    PKCS1 + "11",
                    PKCS1 + "12",
                    PKCS1 + "13",
                    ECDSA + "3.2",
                    ECDSA + "3.3",
                    ECDSA + "3.4",
                    "1.3.101.112");

    private static final Map<String, String> INSECURE =
            Map.of(PKCS1 + "4", "MD5-RSA", PKCS1 + "5", "SHA1-RSA", ECDSA + "1", "ECDSA-SHA1");

    private static final Map<String, Integer> PSS_SALT_BYTES =
            Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

    private SignatureAlgorithms() {}

    /** Returns Go's error message if the certificate's signature algorithm is not accepted. */
    public static Optional<String> findError(X509Certificate certificate) {
        String algorithm = certificate.getSigAlgOID();
        if (ACCEPTED.contains(algorithm)) return Optional.empty();
        if (algorithm.equals(PSS) && hasStandardPssParameters(certificate.getSigAlgParams())) {
            return Optional.empty();
        }
        String insecureName = INSECURE.get(algorithm);
        return Optional.of(
                "x509: cannot verify signature: "
                        + (insecureName == null
                                ? "algorithm unimplemented"
                                : "insecure algorithm " + insecureName));
    }

    /**
     * Returns whether the digest and MGF1 use the same hash, and the salt has the length of that
     * hash.
     */
    private static boolean hasStandardPssParameters(byte @Nullable [] parameters) {
        if (parameters == null) return false;
        try {
            AlgorithmParameters decoded = AlgorithmParameters.getInstance("RSASSA-PSS");
            decoded.init(parameters);
            PSSParameterSpec spec = decoded.getParameterSpec(PSSParameterSpec.class);
            return Integer.valueOf(spec.getSaltLength())
                            .equals(PSS_SALT_BYTES.get(spec.getDigestAlgorithm()))
                    && spec.getMGFParameters() instanceof MGF1ParameterSpec mask
                    && mask.getDigestAlgorithm().equals(spec.getDigestAlgorithm());
        } catch (IOException | GeneralSecurityException e) {
            return false;
        }
    }
}
