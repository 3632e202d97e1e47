package io.quorate.engine.autotls;

import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.Sha256;
import io.quorate.api.optional.CertificateGenerator;

import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;

/**
 * Generates a P-521 key pair and a self-signed certificate as etcd's {@code --auto-tls} does. This
 * is the only class that loads Bouncy Castle. The library is used only for encoding; the JDK
 * generates the key and signs the certificate.
 */
public final class BouncyCastleGenerator implements CertificateGenerator {
    private static final int CURVE_BITS = 521;
    private static final int SERIAL_BITS = 127;
    private static final int KEY_ID_BYTES = 20;

    private final KeyPair keyPair;

    public BouncyCastleGenerator() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp521r1"));
        keyPair = generator.generateKeyPair();
    }

    @Override
    public byte[] encodePrivateKey() throws IOException {
        BigInteger scalar = ((java.security.interfaces.ECPrivateKey) keyPair.getPrivate()).getS();
        var point =
                SubjectPublicKeyInfo.getInstance(keyPair.getPublic().getEncoded())
                        .getPublicKeyData();
        return new ECPrivateKey(CURVE_BITS, scalar, point, SECObjectIdentifiers.secp521r1)
                .getEncoded(ASN1Encoding.DER);
    }

    @Override
    public byte[] createCertificate(List<String> hosts, Instant notBefore, Instant notAfter)
            throws IOException, GeneralSecurityException {
        var name = new X500Name("O=etcd");
        BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(0);
        byte[] keyHash = Sha256.newDigest().digest(keyPair.getPublic().getEncoded());
        var keyId = new SubjectKeyIdentifier(Arrays.copyOf(keyHash, KEY_ID_BYTES));
        var keyUsage =
                new KeyUsage(
                        KeyUsage.digitalSignature | KeyUsage.keyEncipherment | KeyUsage.cRLSign);
        var extendedKeyUsage = new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth);
        try {
            return new JcaX509v3CertificateBuilder(
                            name,
                            serial,
                            Date.from(notBefore),
                            Date.from(notAfter),
                            name,
                            keyPair.getPublic())
                    .addExtension(Extension.keyUsage, true, keyUsage)
                    .addExtension(Extension.extendedKeyUsage, false, extendedKeyUsage)
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                    .addExtension(Extension.subjectKeyIdentifier, false, keyId)
                    .addExtension(Extension.subjectAlternativeName, false, alternativeNames(hosts))
                    .build(
                            new JcaContentSignerBuilder("SHA512withECDSA")
                                    .build(keyPair.getPrivate()))
                    .getEncoded();
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException("cannot sign the certificate: " + e.getMessage(), e);
        }
    }

    private static GeneralNames alternativeNames(List<String> hosts) {
        return new GeneralNames(
                hosts.stream()
                        .map(BouncyCastleGenerator::alternativeName)
                        .toArray(GeneralName[]::new));
    }

    private static GeneralName alternativeName(String host) {
        return IpLiteral.parse(IpLiteral.withoutZone(host.replaceAll("^\\[|]$", "")))
                .map(ip ->
                        new GeneralName(GeneralName.iPAddress, new DEROctetString(ip.getAddress())))
                .orElseGet(() -> new GeneralName(GeneralName.dNSName, host));
    }
}
