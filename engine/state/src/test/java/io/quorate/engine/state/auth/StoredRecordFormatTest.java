package io.quorate.engine.state.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.alarm.AlarmCodec;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.lease.LeaseCodec;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Permission;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/** Golden bytes of stored users, roles, leases and alarms. They must never change. */
class StoredRecordFormatTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final byte[] EMPTY = {};
    private static final String MINUS_ONE_VARINT_HEX = "ffffffffffffffffff01";

    private static <T> void assertFormat(
            String hex, T value, Function<T, byte[]> encode, Function<byte[], T> decode) {
        assertEquals(hex, HEX.formatHex(encode.apply(value)));
        assertEquals(hex, HEX.formatHex(encode.apply(decode.apply(HEX.parseHex(hex)))));
    }

    private static void assertUserFormat(String hex, User user) {
        assertFormat(hex, user, AuthRecordCodec::encode, AuthRecordCodec::decodeUser);
    }

    private static void assertLeaseFormat(String hex, Lease lease) {
        byte[] key = LeaseCodec.key(lease.id());
        assertFormat(hex, lease, LeaseCodec::encode, record -> LeaseCodec.decode(key, record));
    }

    private static void assertCorrupt(String hex, Function<byte[], ?> decode) {
        assertThrows(
                StorageException.CorruptionException.class, () -> decode.apply(HEX.parseHex(hex)));
    }

    @Test
    void usersMatchGoldenBytes() {
        assertUserFormat("0a0175", new User("u", EMPTY, List.of(), false, false));
        assertUserFormat("0a017522020801", new User("u", EMPTY, List.of(), true, true));
        assertUserFormat(
                "0a02c3bc120200ff1a001a01722200",
                new User("ü", new byte[] {0, -1}, List.of("", "r"), true, false));
    }

    @Test
    void roleNameThatIsNotUtf8IsStillReadable() {
        assertEquals(
                List.of("\ufffd"),
                AuthRecordCodec.decodeUser(HEX.parseHex("0a01751a01ff")).roles());
    }

    @Test
    void rolesMatchGoldenBytes() {
        var permissions =
                List.of(
                        new Permission(0, EMPTY, EMPTY),
                        new Permission(2, new byte[] {'a'}, new byte[] {0}),
                        new Permission(-1, new byte[] {'b'}, EMPTY));
        assertFormat(
                "0a01721200120808021201611a0100120e08" + MINUS_ONE_VARINT_HEX + "120162",
                new Role("r", permissions),
                AuthRecordCodec::encode,
                AuthRecordCodec::decodeRole);
    }

    @Test
    void leasesMatchGoldenBytes() {
        assertEquals("0000000000000102", HEX.formatHex(LeaseCodec.key(258)));
        assertLeaseFormat("0801", new Lease(1, 0, 0));
        assertLeaseFormat("08" + MINUS_ONE_VARINT_HEX + "10ac021805", new Lease(-1, 300, 5));
    }

    @Test
    void alarmsMatchGoldenBytes() {
        assertFormat("1001", new Alarm(0, 1), AlarmCodec::encode, AlarmCodec::decode);
        assertFormat(
                "08" + MINUS_ONE_VARINT_HEX + "1007",
                new Alarm(-1, 7),
                AlarmCodec::encode,
                AlarmCodec::decode);
    }

    @Test
    void unknownFieldsAndTruncatedRecordsAreCorruption() {
        for (String hex : List.of("2801", "22021001", "0801", "0a05")) {
            assertCorrupt(hex, AuthRecordCodec::decodeUser);
        }
        for (String hex : List.of("1801", "12022001", "1205")) {
            assertCorrupt(hex, AuthRecordCodec::decodeRole);
        }
        for (String hex : List.of("1801", "08")) assertCorrupt(hex, AlarmCodec::decode);
        for (String hex : List.of("08012001", "080110", "0802", "")) {
            assertCorrupt(hex, record -> LeaseCodec.decode(LeaseCodec.key(1), record));
        }
    }
}
