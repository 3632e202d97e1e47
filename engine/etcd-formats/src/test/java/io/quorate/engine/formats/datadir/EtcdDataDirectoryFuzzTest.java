package io.quorate.engine.formats.datadir;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import io.quorate.api.proto.datadir.ConfChange;
import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.HardState;
import io.quorate.api.proto.datadir.Record;
import io.quorate.api.proto.datadir.Snapshot;
import io.quorate.api.proto.datadir.V2Request;
import io.quorate.api.proto.datadir.WalSnapshot;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/** Fuzz targets for etcd's WAL, its snapshot files and the JSON of its v2 store. */
class EtcdDataDirectoryFuzzTest {
    private static final String STORE_JSON =
            """
            {"Root":{"Children":{"0":{"Children":{"members":{"Children":{"a1":{"Children":{
            "raftAttributes":{"Value":"{\\"peerURLs\\":[\\"http://a:1\\"]}"}}}}}}},
            "1":{"Children":{"k":{"CreatedIndex":3,"ModifiedIndex":4,"Value":"v",
            "ExpireTime":"2100-01-01T00:00:00.5+01:00","Children":null}}}}},"CurrentIndex":4}
            """;

    private final Path directory = FuzzInputs.createScratchDirectory();

    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, saveGeneratedInputs = false)
    void storeJson(byte[] input) {
        V2StoreSnapshot store = V2StoreSnapshot.parse(input);
        V2StoreSnapshot reparsed =
                assertDoesNotThrow(() -> {
                    var json = new ByteArrayOutputStream();
                    store.writeJson(json);
                    return V2StoreSnapshot.parse(json.toByteArray());
                });
        assertEquals(store.store().index(), reparsed.store().index());
    }

    static List<String> storeJsonSeeds() {
        return List.of(STORE_JSON);
    }

    @Test
    void unsupportedTimeOrNodeNameIsRejected() {
        for (String json :
                List.of(STORE_JSON.replace(".5+", ",5+"), STORE_JSON.replace("\"k\"", "\"k/\""))) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> V2StoreSnapshot.parse(json.getBytes(UTF_8)));
        }
    }

    /**
     * The context of the ConfChange is valid JSON, but nested more deeply than the reader allows.
     */
    @Test
    void unreadableMemberContextIsCorruption() throws IOException {
        String context =
                "{\"peerURLs\":[\"http://b:1\"],\"x\":" + "[".repeat(60) + "]".repeat(60) + "}";
        var addMember =
                ConfChange.newBuilder().setNodeId(2).setContext(ByteString.copyFromUtf8(context));
        var entry = Entry.newBuilder().setIndex(1).setKind(Entry.Kind.CONF_CHANGE);
        entry.setData(addMember.build().toByteString());
        new EtcdDirectoryBuilder(directory)
                .appendRecord(Record.Kind.ENTRY, entry.build().toByteArray())
                .writeWalFile(0);
        assertThrows(
                StorageException.CorruptionException.class,
                () -> EtcdDataDirectory.read(directory, OptionalLong.of(0)));
    }

    /**
     * The first part of the input is the content of a snapshot file, and the last part is appended
     * to the WAL unchanged. Each part in between is a record's type and data. Valid checksums are
     * added.
     */
    @FuzzTarget(
            allowedExceptions = {
                StorageException.CorruptionException.class,
                StorageException.IncompatibleFormatException.class
            },
            saveGeneratedInputs = false)
    void directory(byte[] input) throws IOException {
        List<byte[]> parts = FuzzInputs.split(input);
        if (parts.size() < 2) return;
        var builder =
                new EtcdDirectoryBuilder(directory).writeSnapshotFile("1.snap", parts.getFirst());
        for (byte[] part : parts.subList(1, parts.size() - 1)) {
            if (part.length == 0) continue;
            Record.Kind kind = Record.Kind.forNumber(1 + Math.floorMod(part[0] - 1, 5));
            builder.appendRecord(kind, Arrays.copyOfRange(part, 1, part.length));
        }
        Files.write(builder.writeWalFile(0), parts.getLast(), StandardOpenOption.APPEND);
        EtcdDataDirectory.read(directory, OptionalLong.of(0));
    }

    static List<byte[]> directorySeeds() {
        var snapshot =
                Snapshot.newBuilder()
                        .setData(ByteString.copyFromUtf8(STORE_JSON))
                        .setPosition(Snapshot.Position.newBuilder().setIndex(4).setTerm(1));
        var putRequest =
                V2Request.newBuilder()
                        .setMethod(ByteString.copyFromUtf8("PUT"))
                        .setPath(ByteString.copyFromUtf8("/1/a/b"))
                        .setValue(ByteString.copyFromUtf8("c"));
        var addMember =
                ConfChange.newBuilder()
                        .setNodeId(2)
                        .setContext(ByteString.copyFromUtf8("{\"peerURLs\":[\"http://b:1\"]}"));
        var putEntry = Entry.newBuilder().setIndex(5).setData(putRequest.build().toByteString());
        var confChangeEntry = Entry.newBuilder().setIndex(6).setKind(Entry.Kind.CONF_CHANGE);
        return List.of(
                FuzzInputs.join(
                        List.of(
                                snapshot.build().toByteArray(),
                                recordPart(
                                        Record.Kind.SNAPSHOT,
                                        WalSnapshot.newBuilder().setIndex(4).setTerm(1)),
                                recordPart(Record.Kind.ENTRY, putEntry),
                                recordPart(
                                        Record.Kind.ENTRY,
                                        confChangeEntry.setData(addMember.build().toByteString())),
                                recordPart(Record.Kind.STATE, HardState.newBuilder().setCommit(6)),
                                new byte[16])));
    }

    private static byte[] recordPart(Record.Kind kind, MessageLite.Builder data) {
        ByteString typeByte = ByteString.copyFrom(new byte[] {(byte) kind.getNumber()});
        return typeByte.concat(data.build().toByteString()).toByteArray();
    }
}
