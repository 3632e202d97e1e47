package io.quorate.engine.server.compat;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.server.offline.KeyTransformer;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Fuzz targets for membership data from peers and for the output of a key transformer. */
class ServerFuzzTest {
    private static final List<Member> MEMBERS =
            List.of(
                    new Member(1, "a", List.of("http://a:2380"), List.of("http://a:2379"), false),
                    new Member(-2, "", List.of("http://b:2380"), List.of(), true));

    /**
     * Treats the input as the response to {@code GET /members}, which {@code ClusterProbe} reads.
     */
    @FuzzTarget(
            allowedExceptions = StorageException.CorruptionException.class,
            saveGeneratedInputs = false)
    void members(byte[] input) {
        byte[] json = MemberJson.writeList(MemberJson.readList(input));
        List<Member> decoded = assertDoesNotThrow(() -> MemberJson.readList(json));
        assertEquals(MemberJson.readList(input).size(), decoded.size());
        assertArrayEquals(json, MemberJson.writeList(decoded));
    }

    static List<byte[]> membersSeeds() {
        return List.of(MemberJson.writeList(MEMBERS));
    }

    /** Treats each input line as a v2 store path, a space and a value. */
    @FuzzTarget(
            allowedExceptions = {
                IllegalArgumentException.class,
                StorageException.CorruptionException.class
            },
            saveGeneratedInputs = false)
    void clusterFiles(byte[] input) {
        Map<String, String> v2Keys = new TreeMap<>();
        for (String line : new String(input, UTF_8).split("\n")) {
            String[] parts = line.split(" ", 2);
            v2Keys.put(parts[0], parts.length == 2 ? parts[1] : "");
        }
        EtcdMembership membership = EtcdMembership.fromV2Keys(v2Keys);
        EtcdMembership roundTripped =
                assertDoesNotThrow(() -> EtcdMembership.fromV2Keys(membership.toV2Keys()));
        assertEquals(membership.releaseLine(), roundTripped.releaseLine());
    }

    static List<String> clusterFilesSeeds() {
        var lines = new StringBuilder();
        new EtcdMembership(MEMBERS, List.of("c3"), "3.5.0")
                .toV2Keys()
                .forEach((path, value) -> lines.append(path + " " + value + "\n"));
        return List.of(lines.toString());
    }

    @Test
    void memberPathWithoutIdIsRejected() {
        Map<String, String> v2Keys = Map.of("/0/members/raftAttributes", "{}");
        assertThrows(IllegalArgumentException.class, () -> EtcdMembership.fromV2Keys(v2Keys));
    }

    @FuzzTarget(
            allowedExceptions = {
                IOException.class,
                ArithmeticException.class,
                IllegalArgumentException.class,
                StorageException.CorruptionException.class
            },
            saveGeneratedInputs = false)
    void transformerOutput(byte[] input) throws IOException {
        KeyTransformer.readRecords(new ByteArrayInputStream(input), KeyRecords::encode);
    }

    static List<byte[]> transformerOutputSeeds() {
        byte[] encoded =
                KeyRecords.encode(new KeyValue("k".getBytes(UTF_8), 2, 3, 1, new byte[4], 7));
        var record =
                ByteBuffer.allocate(Long.BYTES + encoded.length).order(ByteOrder.LITTLE_ENDIAN);
        return List.of(record.putLong(encoded.length).put(encoded).array());
    }
}
