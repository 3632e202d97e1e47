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
    private static final String PKCS1_OID_PREFIX = "1.2.840.113549.1.1.";
    private static final String ECDSA_OID_PREFIX = "1.2.840.10045.4.";
    private static final String PSS_OID = PKCS1_OID_PREFIX + "10";

    /** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, and Ed25519. */
    private static final Set<String> ACCEPTED_OIDS =
            Set.of(
                    PKCS1_OID_PREFIX + "11",
                    PKCS1_OID_PREFIX + "12",
                    PKCS1_OID_PREFIX + "13",
                    ECDSA_OID_PREFIX + "3.2",
                    ECDSA_OID_PREFIX + "3.3",
                    ECDSA_OID_PREFIX + "3.4",
                    "1.3.101.112");

    private static final Map<String, String> INSECURE_NAMES_BY_OID =
            Map.of(
                    PKCS1_OID_PREFIX + "4",
                    "MD5-RSA",
                    PKCS1_OID_PREFIX + "5",
                    "SHA1-RSA",
                    ECDSA_OID_PREFIX + "1",
                    "ECDSA-SHA1");

    private static final Map<String, Integer> PSS_SALT_BYTES =
            Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

    private SignatureAlgorithms() {}

    /** Returns Go's error message if the certificate's signature algorithm is not accepted. */
    public static Optional<String> findError(X509Certificate certificate) {
        String algorithm = certificate.getSigAlgOID();
        if (ACCEPTED_OIDS.contains(algorithm)) return Optional.empty();
        if (algorithm.equals(PSS_OID) && hasStandardPssParameters(certificate.getSigAlgParams())) {
            return Optional.empty();
        }
        String insecureName = INSECURE_NAMES_BY_OID.get(algorithm);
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
            AlgorithmParameters algorithmParameters = AlgorithmParameters.getInstance("RSASSA-PSS");
            algorithmParameters.init(parameters);
            PSSParameterSpec spec = algorithmParameters.getParameterSpec(PSSParameterSpec.class);
            return Integer.valueOf(spec.getSaltLength())
                            .equals(PSS_SALT_BYTES.get(spec.getDigestAlgorithm()))
                    && spec.getMGFParameters() instanceof MGF1ParameterSpec mgf1Spec
                    && mgf1Spec.getDigestAlgorithm().equals(spec.getDigestAlgorithm());
        } catch (IOException | GeneralSecurityException e) {
            return false;
        }
    }
}
