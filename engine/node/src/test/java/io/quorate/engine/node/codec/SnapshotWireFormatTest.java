package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.CodedInputStream;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Snapshot;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.HexFormat;
import java.util.List;

/** Golden bytes of {@code raftpb.Snapshot}. They must never change. */
class SnapshotWireFormatTest {
    private static void assertFormat(String hex, Snapshot snapshot) throws IOException {
        HexFormat format = HexFormat.of();
        assertEquals(hex, format.formatHex(SnapshotMetadataCodec.toProto(snapshot).toByteArray()));
        byte[] lengthPrefixed = format.parseHex("%02x".formatted(hex.length() / 2) + hex);
        Snapshot decoded = SnapshotMetadataCodec.read(CodedInputStream.newInstance(lengthPrefixed));
        assertEquals(snapshot.conf(), decoded.conf());
        assertEquals(hex, format.formatHex(SnapshotMetadataCodec.toProto(decoded).toByteArray()));
    }

    @Test
    void zeroValuesAreWritten() throws IOException {
        var conf = new ConfState(List.of(1L), List.of(), List.of(), List.of(), false);
        assertFormat("0a00120a0a040801280010051800", new Snapshot(5, 0, conf, new byte[0]));
    }

    @Test
    void jointConfigurationIsNotPacked() throws IOException {
        var conf = new ConfState(List.of(1L, 2L), List.of(3L), List.of(4L), List.of(4L), true);
        assertFormat(
                "0a01ff12130a0c08010802100318042004280110ac021807",
                new Snapshot(300, 7, conf, new byte[] {-1}));
    }
}
