package io.quorate.engine.pkcs11;

import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.api.optional.TokenKeys;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.List;
import java.util.Map;

/**
 * The signature algorithms of TLS for a {@link Pkcs11Key}. The JCA selects this provider because
 * all others reject such a key; it accepts no other key.
 */
@SuppressWarnings("serial")
final class Pkcs11Provider extends Provider {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    Pkcs11Provider() {
        super(TokenKeys.JCA_PROVIDER, "1", "Signs with keys in PKCS #11 tokens");
        register("RSASSA-PSS", "");
        register("NONEwithECDSA", "");
        for (String hash : SignatureRequest.HASHES) {
            for (String s : List.of("ECDSA", "RSA", "RSAandMGF1")) {
                register(hash + "with" + s, hash);
            }
        }
    }

    private void register(String algorithm, String hash) {
        putService(
                new Service(this, "Signature", algorithm, Signer.class.getName(), null, null) {
                    @Override
                    public Object newInstance(Object parameter) {
                        return new Signer(hash);
                    }
                });
    }

    private static final class Signer extends SignatureSpi {
        private final ByteArrayOutputStream message = new ByteArrayOutputStream();
        private String hash;
        private int saltLength = -1;
        private @Nullable Pkcs11Key key;

        Signer(String hash) {
            this.hash = hash;
        }

        @Override
        protected void engineInitSign(PrivateKey privateKey) throws InvalidKeyException {
            if (!(privateKey instanceof Pkcs11Key tokenKey)) throw new InvalidKeyException();
            key = tokenKey;
            message.reset();
        }

        @Override
        protected void engineUpdate(byte value) {
            message.write(value);
        }

        @Override
        protected void engineUpdate(byte[] bytes, int offset, int length) {
            message.write(bytes, offset, length);
        }

        @Override
        protected byte[] engineSign() throws SignatureException {
            byte[] bytes = message.toByteArray();
            message.reset();
            try {
                return Pkcs11Module.sign(
                        requireNonNull(key), new SignatureRequest(hash, saltLength, bytes));
            } catch (SignatureException e) {
                // The error of the handshake omits the cause.
                LOG.log(WARNING, "failed to sign", Map.of("error", String.valueOf(e.getMessage())));
                throw e;
            }
        }

        /** Selects PSS. As in TLS, MGF1 uses the hash function of the message. */
        @Override
        protected void engineSetParameter(AlgorithmParameterSpec parameters) {
            var pss = (PSSParameterSpec) parameters;
            hash = pss.getDigestAlgorithm().replace("-", "");
            saltLength = pss.getSaltLength();
        }

        @Override
        @SuppressWarnings("deprecation")
        protected void engineSetParameter(String name, Object value) {
            throw new UnsupportedOperationException();
        }

        @Override
        @SuppressWarnings("deprecation")
        protected Object engineGetParameter(String name) {
            throw new UnsupportedOperationException();
        }

        @Override
        protected void engineInitVerify(PublicKey publicKey) throws InvalidKeyException {
            throw new InvalidKeyException("this provider only signs");
        }

        @Override
        protected boolean engineVerify(byte[] signature) throws SignatureException {
            throw new SignatureException("this provider only signs");
        }
    }
}
