package io.quorate.api.tls.x509;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Thrown if a certificate fails validation. The message has the reason as Go's {@code crypto/x509}
 * reports it, and identifies the certificate.
 */
public final class InvalidCertificateException extends CertificateException {
    private static final long serialVersionUID = 1;

    /** The failures that have their own remedy. */
    public enum Kind {
        UNKNOWN_AUTHORITY,
        HOST_NAME_MISMATCH,
        /** Also a certificate that is not yet valid. */
        EXPIRED,
        OTHER
    }

    private final Kind kind;
    private final String reason;

    InvalidCertificateException(String reason, X509Certificate certificate) {
        this(Kind.OTHER, reason, certificate);
    }

    InvalidCertificateException(Kind kind, String reason, X509Certificate certificate) {
        super(reason + "; the certificate is " + describe(certificate));
        this.kind = kind;
        this.reason = reason;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the reason, without the identification of the certificate. */
    String reason() {
        return reason;
    }

    private static String describe(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        String serial = certificate.getSerialNumber().toString(16);
        return subject.isEmpty()
                ? "serial number " + serial
                : "\"" + subject + "\", serial number " + serial;
    }
}
