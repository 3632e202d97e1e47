package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.state.KeyRows;
import io.quorate.engine.state.KeyValue;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.MemberJson;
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

/** Fuzz targets for membership data from peers, and for the output of a key transformer. */
class ServerFuzzTest {
    private static final List<Member> MEMBERS =
            List.of(
                    new Member(1, "a", List.of("http://a:2380"), List.of("http://a:2379"), false),
                    new Member(-2, "", List.of("http://b:2380"), List.of(), true));

    /** The response to {@code GET /members}, which {@link ClusterProbe} reads. */
    @FuzzTarget(rejects = StorageException.Corruption.class, saveGenerated = false)
    void members(byte[] input) {
        byte[] written = MemberJson.writeList(MemberJson.readList(input));
        List<Member> again = assertDoesNotThrow(() -> MemberJson.readList(written));
        assertEquals(MemberJson.readList(input).size(), again.size());
        assertArrayEquals(written, MemberJson.writeList(again));
    }

    static List<byte[]> membersSeeds() {
        return List.of(MemberJson.writeList(MEMBERS));
    }

    /** Each line is the path of a file in the v2 store and, after a space, its value. */
    @FuzzTarget(
            rejects = {IllegalArgumentException.class, StorageException.Corruption.class},
            saveGenerated = false)
    void clusterFiles(byte[] input) {
        Map<String, String> files = new TreeMap<>();
        for (String line : new String(input, UTF_8).split("\n")) {
            String[] parts = line.split(" ", 2);
            files.put(parts[0], parts.length == 2 ? parts[1] : "");
        }
        ClusterRecords records = ClusterRecords.inFiles(files);
        ClusterRecords again = assertDoesNotThrow(() -> ClusterRecords.inFiles(records.files()));
        assertEquals(records.generation(), again.generation());
    }

    static List<String> clusterFilesSeeds() {
        var lines = new StringBuilder();
        new ClusterRecords(MEMBERS, List.of("c3"), "3.5.0")
                .files()
                .forEach((path, value) -> lines.append(path + " " + value + "\n"));
        return List.of(lines.toString());
    }

    @Test
    void memberPathWithoutIdIsRejected() {
        Map<String, String> files = Map.of("/0/members/raftAttributes", "{}");
        assertThrows(IllegalArgumentException.class, () -> ClusterRecords.inFiles(files));
    }

    @FuzzTarget(
            rejects = {
                IOException.class,
                ArithmeticException.class,
                IllegalArgumentException.class,
                StorageException.Corruption.class
            },
            saveGenerated = false)
    void transformerOutput(byte[] input) throws IOException {
        KeyTransformer.readRecords(new ByteArrayInputStream(input), KeyRows::encode);
    }

    static List<byte[]> transformerOutputSeeds() {
        byte[] row = KeyRows.encode(new KeyValue("k".getBytes(UTF_8), 2, 3, 1, new byte[4], 7));
        var record = ByteBuffer.allocate(Long.BYTES + row.length).order(ByteOrder.LITTLE_ENDIAN);
        return List.of(record.putLong(row.length).put(row).array());
    }
}
