package io.quorate.engine.pkcs11;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.api.tls.pem.Der;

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
import java.security.SignatureException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * The C interface of a PKCS #11 library (version 2.40 or later, LP64). Every method can block, and
 * throws a {@link KeyException} if the library returns an error.
 *
 * <p>Calls may overlap if they use different sessions. {@link #initialize} and {@link #finish} need
 * external synchronization, and no call may overlap {@code finish}.
 */
@SuppressWarnings("restricted") // the start scripts list this module in --enable-native-access
final class Cryptoki {
    private static final int MAX_RESULTS = 1024;
    private static final int MAX_SIGNATURE_BYTES = 2048;
    private static final long CKF_SERIAL_SESSION = 4;

    private final Path file;
    private volatile MemorySegment functionList = MemorySegment.NULL;
    private boolean initialized;

    /** False if the application initialized the library first. */
    private boolean ownsLibrary;

    /**
     * An initialized token.
     *
     * @param identity the four padded strings of {@code CK_TOKEN_INFO}, one character per byte
     */
    record Token(long slot, String identity, long flags) {
        boolean matches(Pkcs11Uri uri) {
            return uri.allows("token", identity.substring(0, 32))
                    && uri.allows("manufacturer", identity.substring(32, 64))
                    && uri.allows("model", identity.substring(64, 80))
                    && uri.allows("serial", identity.substring(80))
                    && uri.allows("slot-id", Long.toUnsignedString(slot));
        }

        boolean isLockedOrOnLastTry() {
            return (flags & /* CKF_USER_PIN_FINAL_TRY, CKF_USER_PIN_LOCKED */ 0x60000) != 0;
        }
    }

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

    Cryptoki(Path file) {
        this.file = file;
    }

    /** Loads the library, and initializes it for several threads, unless that has been done. */
    void initialize() throws KeyException {
        if (initialized) return;
        try (Arena arena = Arena.ofConfined()) {
            if (functionList.address() == 0) {
                var symbols = SymbolLookup.libraryLookup(file, Arena.global());
                MemorySegment list = longs(arena, 0);
                long getFunctionList = symbols.findOrThrow("C_GetFunctionList").address();
                check("GET_FUNCTION_LIST", invoke(getFunctionList, list.address()));
                functionList = MemorySegment.ofAddress(list.get(JAVA_LONG, 0)).reinterpret(69 * 8);
            }
            MemorySegment options = longs(arena, 0, 0, 0, 0, /* CKF_OS_LOCKING_OK */ 2, 0);
            long status = call(Function.INITIALIZE, options.address());
            if (status != /* CKR_CRYPTOKI_ALREADY_INITIALIZED */ 0x191) check("INITIALIZE", status);
            ownsLibrary = status == 0;
            initialized = true;
        }
    }

    /** Undoes {@link #initialize}. */
    void finish() {
        if (ownsLibrary) call(Function.FINALIZE, 0);
        ownsLibrary = false;
        initialized = false;
    }

    List<Token> tokens() throws KeyException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment slots = arena.allocate(JAVA_LONG, MAX_RESULTS);
            MemorySegment count = longs(arena, MAX_RESULTS);
            require(Function.GET_SLOT_LIST, 1, slots.address(), count.address());
            List<Token> tokens = new ArrayList<>();
            for (long slot : results(slots, count)) {
                // CK_TOKEN_INFO has 208 bytes, and starts with four padded strings and the flags.
                MemorySegment info = arena.allocate(208, 8);
                if (call(Function.GET_TOKEN_INFO, slot, info.address()) != 0) continue;
                long flags = info.get(JAVA_LONG, 96);
                if ((flags & /* CKF_TOKEN_INITIALIZED */ 0x400) == 0) continue;
                String identity = new String(info.toArray(JAVA_BYTE), 0, 96, ISO_8859_1);
                tokens.add(new Token(slot, identity, flags));
            }
            return tokens;
        }
    }

    long openSession(long slot) throws KeyException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment session = longs(arena, 0);
            require(Function.OPEN_SESSION, slot, CKF_SERIAL_SESSION, 0, 0, session.address());
            return session.get(JAVA_LONG, 0);
        }
    }

    /** Ignores errors, because the token may have lost the session. */
    void closeSession(long session) {
        call(Function.CLOSE_SESSION, session);
    }

    /** Logs in all sessions of a token. Returns false if it rejects the PIN. */
    boolean logIn(long session, byte[] pin) throws KeyException {
        try (Arena arena = Arena.ofConfined()) {
            long status =
                    call(Function.LOGIN, session, /* CKU_USER */ 1, copy(arena, pin), pin.length);
            if (status >= /* CKR_PIN_INCORRECT */ 0xa0 && status <= /* CKR_PIN_LOCKED */ 0xa4) {
                return false;
            }
            if (status != /* CKR_USER_ALREADY_LOGGED_IN */ 0x100) check("LOGIN", status);
            return true;
        }
    }

    /** Returns the handles of the signing keys that match the type and the URI of a key. */
    long[] findPrivateKeys(long session, Pkcs11Key key) throws KeyException {
        try (Arena arena = Arena.ofConfined()) {
            long keyClass = /* CKO_PRIVATE_KEY */ 3;
            long keyType = key instanceof Pkcs11Key.Rsa ? /* CKK_RSA */ 0 : /* CKK_EC */ 3;
            // Each CK_ATTRIBUTE is a type, an address and a length.
            LongStream.Builder template = LongStream.builder();
            template.add(/* CKA_CLASS */ 0).add(longs(arena, keyClass).address()).add(8);
            template.add(/* CKA_KEY_TYPE */ 0x100).add(longs(arena, keyType).address()).add(8);
            template.add(/* CKA_SIGN */ 0x108).add(copy(arena, new byte[] {1})).add(1);
            var types = Map.of("object", /* CKA_LABEL */ 3, "id", /* CKA_ID */ 0x102);
            for (var type : types.entrySet()) {
                String value = key.uri().attributes().get(type.getKey());
                if (value == null) continue;
                byte[] bytes = value.getBytes(ISO_8859_1);
                template.add(type.getValue()).add(copy(arena, bytes)).add(bytes.length);
            }
            long[] fields = template.build().toArray();
            long attributes = longs(arena, fields).address();
            MemorySegment found = arena.allocate(JAVA_LONG, MAX_RESULTS);
            MemorySegment count = longs(arena, 0);
            require(Function.FIND_OBJECTS_INIT, session, attributes, fields.length / 3);
            require(Function.FIND_OBJECTS, session, found.address(), MAX_RESULTS, count.address());
            require(Function.FIND_OBJECTS_FINAL, session);
            return results(found, count);
        }
    }

    /**
     * Returns a signature in the JCA's format.
     *
     * @throws SignatureException if the token does not have the mechanism
     */
    byte[] sign(long session, long object, Pkcs11Key key, SignatureRequest request)
            throws GeneralSecurityException {
        boolean isEc = key instanceof Pkcs11Key.Ec;
        byte[] data =
                isEc && !request.hash().isEmpty()
                        ? MessageDigest.getInstance(request.hash()).digest(request.message())
                        : request.message();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment mechanism =
                    isEc
                            ? longs(arena, /* CKM_ECDSA */ 0x1041, 0, 0)
                            : rsaMechanism(arena, request);
            long status = call(Function.SIGN_INIT, session, mechanism.address(), object);
            if (status == /* CKR_MECHANISM_INVALID */ 0x70) {
                throw new SignatureException(
                        "enable mechanism 0x%x in the token"
                                .formatted(mechanism.get(JAVA_LONG, 0)));
            }
            check("SIGN_INIT", status);
            long input = copy(arena, data);
            MemorySegment output = arena.allocate(MAX_SIGNATURE_BYTES);
            MemorySegment size = longs(arena, output.byteSize());
            require(Function.SIGN, session, input, data.length, output.address(), size.address());
            byte[] signature = output.asSlice(0, size.get(JAVA_LONG, 0)).toArray(JAVA_BYTE);
            return isEc ? toDer(signature) : signature;
        }
    }

    private static MemorySegment rsaMechanism(Arena arena, SignatureRequest request) {
        long index = SignatureRequest.HASHES.indexOf(request.hash());
        if (request.saltBytes() < 0) {
            return longs(arena, /* CKM_SHA256_RSA_PKCS */ 0x40 + index, 0, 0);
        }
        // Counted from CKM_SHA256 and CKG_MGF1_SHA256.
        MemorySegment pss = longs(arena, 0x250 + 16 * index, 2 + index, request.saltBytes());
        return longs(arena, /* CKM_SHA256_RSA_PKCS_PSS */ 0x43 + index, pss.address(), 24);
    }

    /** Encodes the two halves of an ECDSA signature as a sequence of integers. */
    private static byte[] toDer(byte[] signature) {
        int half = signature.length / 2;
        return Der.sequence(
                Der.tagged(2, new BigInteger(1, signature, 0, half).toByteArray()),
                Der.tagged(2, new BigInteger(1, signature, half, half).toByteArray()));
    }

    private static long[] results(MemorySegment array, MemorySegment count) {
        return array.asSlice(0, 8 * count.get(JAVA_LONG, 0)).toArray(JAVA_LONG);
    }

    private static MemorySegment longs(Arena arena, long... values) {
        return arena.allocateFrom(JAVA_LONG, values);
    }

    /** Returns the address of a native copy. */
    private static long copy(Arena arena, byte[] bytes) {
        return arena.allocateFrom(JAVA_BYTE, bytes).address();
    }

    private void require(Function function, long... arguments) throws KeyException {
        check(function.name(), call(function, arguments));
    }

    private static void check(String function, long status) throws KeyException {
        if (status == 0) return;
        throw new KeyException(
                "%s returned the PKCS #11 error 0x%x; check the token".formatted(function, status));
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
