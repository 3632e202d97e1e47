package io.quorate.api.tls.pkcs11;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.quorate.api.tls.pem.Der;
import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.SignatureException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;

/**
 * A PKCS #11 library (version 2.40 or later, LP64). Its state belongs to the process, so there is
 * one instance per file. One platform thread makes all calls, and callers wait with a timeout.
 */
@SuppressWarnings("restricted")
final class Pkcs11Module {
    /** The supported hash functions, in the order in which PKCS #11 numbers their mechanisms. */
    static final List<String> HASHES = List.of("SHA256", "SHA384", "SHA512");

    private static final Map<Path, Pkcs11Module> MODULES = new ConcurrentHashMap<>();
    private static final int TIMEOUT_SECONDS = 10;
    private static final int MAX_RESULTS = 1024;
    private static final long CKF_SERIAL_SESSION = 4;

    private static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("pkcs11").stackSize(8 << 20).factory();

    private final ThreadPoolExecutor executor =
            new ThreadPoolExecutor(0, 1, 60, SECONDS, new LinkedBlockingQueue<>(4096), THREADS);

    /** Whether a caller has timed out since the last operation ended. */
    private volatile boolean stalled;

    // Confined to the executor.
    private final Path library;
    private final Map<Long, Long> sessionBySlot = new HashMap<>();
    private final Map<Pkcs11Key, Handle> handles = new WeakHashMap<>();
    private final Set<String> rejectedLogins = new HashSet<>();
    private MemorySegment functionList = MemorySegment.NULL;
    private Arena arena = Arena.global();
    private boolean ownsLibrary;

    private record Handle(long session, long object) {}

    private record Token(long slot, String identity, long flags) {}

    /** The functions in use, with their positions in {@code CK_FUNCTION_LIST}. */
    private enum Function {
        INITIALIZE(1),
        FINALIZE(2),
        GET_SLOT_LIST(5),
        GET_TOKEN_INFO(7),
        OPEN_SESSION(13),
        CLOSE_SESSION(14),
        LOGIN(19),
        FIND_OBJECTS_INIT(27),
        FIND_OBJECTS(28),
        FIND_OBJECTS_FINAL(29),
        SIGN_INIT(43),
        SIGN(44);

        private final int position;

        Function(int position) {
            this.position = position;
        }
    }

    private Pkcs11Module(Path library) {
        this.library = library;
    }

    /**
     * Signs a message, and returns the signature in the JCA's format. Thread-safe.
     *
     * @param hash one of {@link #HASHES}, or empty if the message is a digest for ECDSA
     * @param salt the salt length of RSA-PSS in bytes, or -1 for other schemes
     */
    static byte[] sign(Pkcs11Key key, String hash, int salt, byte[] message)
            throws SignatureException {
        Path library = key.uri().module();
        String prefix = "PKCS #11 module " + library + ": ";
        try {
            var module = MODULES.computeIfAbsent(library.toRealPath(), Pkcs11Module::new);
            if (module.stalled && module.executor.getActiveCount() > 0) {
                throw new TimeoutException();
            }
            Future<byte[]> result =
                    module.executor.submit(() -> module.run(key, hash, salt, message));
            try {
                return result.get(TIMEOUT_SECONDS, SECONDS);
            } catch (TimeoutException e) {
                module.stalled = true;
                throw e;
            } finally {
                result.cancel(false);
            }
        } catch (IOException e) {
            throw new SignatureException(prefix + "cannot find the file; check module-path", e);
        } catch (ExecutionException e) {
            throw new SignatureException(prefix + requireNonNull(e.getCause()).getMessage(), e);
        } catch (TimeoutException | RejectedExecutionException | InterruptedException e) {
            if (e instanceof InterruptedException) Thread.currentThread().interrupt();
            throw new SignatureException(prefix + "no response in time; check the token", e);
        }
    }

    /** Signs, and starts over once if the token has lost the session or the key's handle. */
    private byte[] run(Pkcs11Key key, String hash, int salt, byte[] message)
            throws IOException, GeneralSecurityException {
        try (Arena scope = Arena.ofConfined()) {
            arena = scope;
            while (true) {
                boolean isFresh = sessionBySlot.isEmpty();
                try {
                    if (!handles.containsKey(key)) handles.put(key, findKey(key));
                    return signWith(requireNonNull(handles.get(key)), key, hash, salt, message);
                } catch (IOException | KeyException e) {
                    reset();
                    if (isFresh) throw e;
                }
            }
        } finally {
            stalled = false;
        }
    }

    /** Drops all state. Many libraries find a token again only when they are initialized again. */
    private void reset() {
        for (long session : sessionBySlot.values()) call(Function.CLOSE_SESSION, session);
        sessionBySlot.clear();
        handles.clear();
        if (ownsLibrary) call(Function.FINALIZE, 0);
        ownsLibrary = false;
    }

    private void initialize() throws KeyException {
        if (functionList.address() == 0) {
            var symbols = SymbolLookup.libraryLookup(library, Arena.global());
            MemorySegment list = longs(0);
            check(
                    "GET_FUNCTION_LIST",
                    invoke(symbols.findOrThrow("C_GetFunctionList").address(), list.address()));
            functionList = MemorySegment.ofAddress(list.get(JAVA_LONG, 0)).reinterpret(69 * 8);
        }
        var options = longs(0, 0, 0, 0, /* CKF_OS_LOCKING_OK */ 2, 0);
        long status = call(Function.INITIALIZE, options.address());
        if (status != /* CKR_CRYPTOKI_ALREADY_INITIALIZED */ 0x191) check("INITIALIZE", status);
        ownsLibrary |= status == 0;
    }

    private Token findToken(Pkcs11Uri uri) throws KeyException {
        MemorySegment slots = arena.allocate(JAVA_LONG, MAX_RESULTS);
        MemorySegment count = longs(MAX_RESULTS);
        require(Function.GET_SLOT_LIST, 1, slots.address(), count.address());
        List<Token> tokens = new ArrayList<>();
        for (long slot : slots.asSlice(0, 8 * count.get(JAVA_LONG, 0)).toArray(JAVA_LONG)) {
            // CK_TOKEN_INFO has 208 bytes, and starts with four padded strings and the flags.
            MemorySegment info = arena.allocate(208, 8);
            if (call(Function.GET_TOKEN_INFO, slot, info.address()) != 0) continue;
            String text = new String(info.toArray(JAVA_BYTE), 0, 96, ISO_8859_1);
            long flags = info.get(JAVA_LONG, 96);
            if ((flags & /* CKF_TOKEN_INITIALIZED */ 0x400) != 0
                    && uri.allows("token", text.substring(0, 32))
                    && uri.allows("manufacturer", text.substring(32, 64))
                    && uri.allows("model", text.substring(64, 80))
                    && uri.allows("serial", text.substring(80))
                    && uri.allows("slot-id", Long.toUnsignedString(slot))) {
                tokens.add(new Token(slot, text, flags));
            }
        }
        if (tokens.size() == 1) return tokens.getFirst();
        throw new KeyException(
                tokens.size() + " tokens match the URI; select one by token or serial");
    }

    /** Returns the token's session. Never repeats a rejected PIN, and never uses the last try. */
    private long logIn(Token token, Path pinFile) throws IOException, KeyException {
        Long existing = sessionBySlot.get(token.slot);
        if (existing != null) return existing;
        String pin = Pem.readSecret(pinFile);
        String wrongPin = "the token rejected the PIN; correct it in " + pinFile;
        if (rejectedLogins.contains(token.identity + pin)) throw new KeyException(wrongPin);
        if ((token.flags & /* CKF_USER_PIN_FINAL_TRY, CKF_USER_PIN_LOCKED */ 0x60000) != 0) {
            throw new KeyException(
                    "the PIN is locked or has one try left; log in with the token's tools");
        }
        MemorySegment opened = longs(0);
        require(Function.OPEN_SESSION, token.slot, CKF_SERIAL_SESSION, 0, 0, opened.address());
        long session = opened.get(JAVA_LONG, 0);
        sessionBySlot.put(token.slot, session);
        byte[] encoded = pin.getBytes(UTF_8);
        long status =
                call(Function.LOGIN, session, /* CKU_USER */ 1, copy(encoded), encoded.length);
        if (status >= /* CKR_PIN_INCORRECT */ 0xa0 && status <= /* CKR_PIN_LOCKED */ 0xa4) {
            rejectedLogins.add(token.identity + pin);
            throw new KeyException(wrongPin);
        }
        if (status != /* CKR_USER_ALREADY_LOGGED_IN */ 0x100) check("LOGIN", status);
        return session;
    }

    /** Tries each key that the URI matches, so that two can share a label during a rotation. */
    private Handle findKey(Pkcs11Key key) throws IOException, GeneralSecurityException {
        initialize();
        long session = logIn(findToken(key.uri()), key.uri().pinSource());
        boolean isRsa = key instanceof Pkcs11Key.Rsa;
        // Each CK_ATTRIBUTE is a type, an address and a length.
        LongStream.Builder template = LongStream.builder();
        template.add(/* CKA_CLASS */ 0).add(longs(/* CKO_PRIVATE_KEY */ 3).address()).add(8);
        template.add(/* CKA_KEY_TYPE */ 0x100).add(longs(isRsa ? 0 : 3).address()).add(8);
        template.add(/* CKA_SIGN */ 0x108).add(copy(new byte[] {1})).add(1);
        for (var type : Map.of("object", /* CKA_LABEL */ 3, "id", /* CKA_ID */ 0x102).entrySet()) {
            String value = key.uri().attributes().get(type.getKey());
            if (value == null) continue;
            template.add(type.getValue()).add(copy(value.getBytes(ISO_8859_1))).add(value.length());
        }
        long[] fields = template.build().toArray();
        MemorySegment objects = arena.allocate(JAVA_LONG, MAX_RESULTS);
        MemorySegment count = longs(0);
        require(Function.FIND_OBJECTS_INIT, session, longs(fields).address(), fields.length / 3);
        require(Function.FIND_OBJECTS, session, objects.address(), MAX_RESULTS, count.address());
        require(Function.FIND_OBJECTS_FINAL, session);
        for (long object : objects.asSlice(0, 8 * count.get(JAVA_LONG, 0)).toArray(JAVA_LONG)) {
            var handle = new Handle(session, object);
            byte[] signature = signWith(handle, key, "SHA256", -1, new byte[1]);
            Signature verifier = Signature.getInstance(isRsa ? "SHA256withRSA" : "SHA256withECDSA");
            verifier.initVerify(key.publicKey());
            verifier.update(new byte[1]);
            try {
                if (verifier.verify(signature)) return handle;
            } catch (SignatureException e) {
                // The key has another size.
            }
        }
        throw new KeyException(
                "no key matches both the URI and the certificate; check object and id");
    }

    private byte[] signWith(Handle handle, Pkcs11Key key, String hash, int salt, byte[] message)
            throws GeneralSecurityException {
        long index = HASHES.indexOf(hash);
        byte[] data = message;
        MemorySegment mechanism = longs(/* CKM_SHA256_RSA_PKCS */ 0x40 + index, 0, 0);
        if (key instanceof Pkcs11Key.Ec) {
            mechanism = longs(/* CKM_ECDSA */ 0x1041, 0, 0);
            if (!hash.isEmpty()) data = MessageDigest.getInstance(hash).digest(message);
        } else if (salt >= 0) {
            // Counted from CKM_SHA256 and CKG_MGF1_SHA256.
            var pss = longs(0x250 + 16 * index, 2 + index, salt);
            mechanism = longs(/* CKM_SHA256_RSA_PKCS_PSS */ 0x43 + index, pss.address(), 24);
        }
        MemorySegment output = arena.allocate(2048);
        MemorySegment size = longs(output.byteSize());
        long status = call(Function.SIGN_INIT, handle.session, mechanism.address(), handle.object);
        // The remote side chooses the scheme, so this failure must not cause a reset.
        if (status == /* CKR_MECHANISM_INVALID */ 0x70) {
            throw new SignatureException(
                    "enable mechanism 0x%x in the token".formatted(mechanism.get(JAVA_LONG, 0)));
        }
        check("SIGN_INIT", status);
        long session = handle.session;
        require(Function.SIGN, session, copy(data), data.length, output.address(), size.address());
        byte[] signature = output.asSlice(0, size.get(JAVA_LONG, 0)).toArray(JAVA_BYTE);
        if (key instanceof Pkcs11Key.Rsa) return signature;
        int half = signature.length / 2;
        return Der.sequence(
                Der.tagged(2, new BigInteger(1, signature, 0, half).toByteArray()),
                Der.tagged(2, new BigInteger(1, signature, half, half).toByteArray()));
    }

    private MemorySegment longs(long... values) {
        return arena.allocateFrom(JAVA_LONG, values);
    }

    /** Returns the address of a native copy that lives until the operation ends. */
    private long copy(byte[] bytes) {
        return arena.allocateFrom(JAVA_BYTE, bytes).address();
    }

    private void require(Function function, long... arguments) throws KeyException {
        check(function.name(), call(function, arguments));
    }

    private static void check(String function, long status) throws KeyException {
        if (status == 0) return;
        throw new KeyException("%s returned 0x%x; check the token".formatted(function, status));
    }

    private long call(Function function, long... arguments) {
        return invoke(functionList.getAtIndex(JAVA_LONG, function.position), arguments);
    }

    /** Calls a C function whose arguments are integers or pointers, and returns its CK_RV. */
    private static long invoke(long address, long... arguments) {
        var layouts = new MemoryLayout[arguments.length];
        Arrays.fill(layouts, JAVA_LONG);
        var function =
                Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(JAVA_LONG, layouts));
        try {
            return (long)
                    function.asSpreader(long[].class, arguments.length)
                            .invokeExact(MemorySegment.ofAddress(address), arguments);
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }
}
