package io.quorate.engine.pkcs11;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.TextFiles;
import io.quorate.engine.pkcs11.Cryptoki.Token;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.Signature;
import java.security.SignatureException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;

/**
 * The logins, sessions and key handles of one library. The search for a key runs once between two
 * resets, even if it fails. Thread-safe, but no signature may overlap {@link #reset}.
 */
final class TokenSessions {
    private final Cryptoki library;

    // Guarded by this.
    private final Map<Long, SessionPool> poolBySlot = new HashMap<>();
    private final Map<Pkcs11Key, Search> searches = new WeakHashMap<>();
    private final Set<String> rejectedLogins = new HashSet<>();

    private sealed interface Search {}

    private record Found(SessionPool pool, long object) implements Search {}

    private record Failed(String reason) implements Search {}

    TokenSessions(Cryptoki library) {
        this.library = library;
    }

    /**
     * Signs a message in a session that no other thread uses.
     *
     * @throws KeyException if a reset may help
     */
    byte[] sign(Pkcs11Key key, SignatureRequest request)
            throws GeneralSecurityException, InterruptedException {
        return switch (search(key)) {
            case Failed(String reason) -> throw new KeyException(reason);
            case Found(SessionPool pool, long object) -> {
                long session = pool.borrow();
                try {
                    yield library.sign(session, object, key, request);
                } finally {
                    pool.release(session);
                }
            }
        };
    }

    /** Forgets everything except the rejected PINs, and finalizes the library. */
    synchronized void reset() {
        poolBySlot.values().forEach(SessionPool::close);
        poolBySlot.clear();
        searches.clear();
        library.finish();
    }

    private synchronized Search search(Pkcs11Key key) throws InterruptedException {
        Search search = searches.get(key);
        if (search != null) return search;
        try {
            library.initialize();
            search = findKey(logIn(key.uri()), key);
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            search = new Failed(String.valueOf(e.getMessage()));
        }
        searches.put(key, search);
        return search;
    }

    private Token findToken(Pkcs11Uri uri) throws KeyException {
        List<Token> tokens = library.tokens().stream().filter(token -> token.matches(uri)).toList();
        if (tokens.size() == 1) return tokens.getFirst();
        if (tokens.isEmpty()) {
            throw new KeyException(
                    "no token matches the URI; check that the token is present, and its label");
        }
        throw new KeyException(
                tokens.size() + " tokens match the URI; select one by token or serial");
    }

    /** Returns the token's sessions. Never repeats a rejected PIN, and never uses the last try. */
    private SessionPool logIn(Pkcs11Uri uri) throws IOException, KeyException {
        SessionPool pool = poolBySlot.get(findToken(uri).slot());
        if (pool != null) return pool;
        for (String pin : TextFiles.readSecretCandidates(uri.pinSource())) {
            // Each failed login can change the token's flags.
            Token token = findToken(uri);
            if (rejectedLogins.contains(token.identity() + pin)) continue;
            if (token.isLockedOrOnLastTry()) {
                throw new KeyException(
                        "the PIN is locked or has one try left; log in with the token's tools");
            }
            long session = library.openSession(token.slot());
            boolean accepted = false;
            try {
                accepted = library.logIn(session, pin.getBytes(UTF_8));
            } finally {
                if (!accepted) library.closeSession(session);
            }
            if (accepted) {
                pool = new SessionPool(token.slot());
                pool.release(session);
                poolBySlot.put(token.slot(), pool);
                return pool;
            }
            rejectedLogins.add(token.identity() + pin);
        }
        throw new KeyException("the token rejected the PIN; correct it in " + uri.pinSource());
    }

    /** Tries each key that the URI matches, so that two can share a label during a rotation. */
    private Found findKey(SessionPool pool, Pkcs11Key key)
            throws GeneralSecurityException, InterruptedException {
        long session = pool.borrow();
        try {
            for (long object : library.findPrivateKeys(session, key)) {
                byte[] signature = library.sign(session, object, key, SignatureRequest.TRIAL);
                if (isValidTrial(key, signature)) return new Found(pool, object);
            }
        } finally {
            pool.release(session);
        }
        throw new KeyException(
                "no key matches both the URI and the certificate; check object and id");
    }

    private static boolean isValidTrial(Pkcs11Key key, byte[] signature)
            throws GeneralSecurityException {
        Signature verifier =
                Signature.getInstance(
                        key instanceof Pkcs11Key.Rsa ? "SHA256withRSA" : "SHA256withECDSA");
        verifier.initVerify(key.publicKey());
        verifier.update(SignatureRequest.TRIAL.message());
        try {
            return verifier.verify(signature);
        } catch (SignatureException e) {
            // The key has another size.
            return false;
        }
    }

    /**
     * The sessions of one token, which all share its login. A session is opened only if all others
     * are in use, so there are no more sessions than threads.
     */
    private final class SessionPool {
        private final long slot;
        private final BlockingDeque<Long> idle = new LinkedBlockingDeque<>();

        SessionPool(long slot) {
            this.slot = slot;
        }

        long borrow() throws InterruptedException {
            Long session = idle.pollFirst();
            if (session != null) return session;
            try {
                return library.openSession(slot);
            } catch (KeyException e) {
                // A token may allow fewer sessions. Another thread has at least that of the login.
                return idle.takeFirst();
            }
        }

        void release(long session) {
            idle.addFirst(session);
        }

        void close() {
            idle.forEach(library::closeSession);
        }
    }
}
