package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.codec.PeerCall.Kind;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HexFormat;
import java.util.List;

final class PeerMessageTest {
    private static final HexFormat HEX = HexFormat.of();

    record Sample(PeerMessage message, String hex) {}

    /** The wire format of each message. Rolling upgrades depend on these bytes. */
    static List<Sample> samples() {
        return List.of(
                new Sample(
                        new RaftMessage(
                                raft(MessageType.HEARTBEAT),
                                false,
                                3,
                                RaftMessage.NO_VERSION,
                                ByteString.fromHex("0000000000000002"),
                                new MemberRole(true, 7, true, true, 64, 32)),
                        "0808100218012004280030004000500058006800c83e03d23e011dda3e080000000000000002e03e878784808004e83e05"),
                new Sample(
                        new RaftMessage(raft(MessageType.HEARTBEAT), false, 4).withNeededVersion(4),
                        "0808100218012004280030004000500058006800c83e04d23e011de83e05f03e04"),
                new Sample(
                        RaftMessage.of(raft(MessageType.APP), true),
                        "0843100218012004280030004000500058006800d23e011de83e05"),
                new Sample(
                        new IdentityRefusal(2, 1, -2),
                        "080a100218012000280030004000500158006208fffffffffffffffe6800d23e011de83e05"),
                new Sample(
                        new TimelineNotice(
                                2, 1, ByteString.fromHex("0000000000000002000000000000000000")),
                        "080a10021801200028003000400050005800621100000000000000020000000000000000006800d23e011de83e05"),
                new Sample(
                        call(Kind.RESULT, 7),
                        "084b10021801200028003000400050005800621100000000000000000900000000000000076800d23e011de83e05"),
                new Sample(
                        call(Kind.UNAVAILABLE),
                        "084b1002180120002800300040005000580062090100000000000000096800d23e011de83e05"),
                new Sample(
                        call(Kind.RENEW, 7),
                        "084b10021801200028003000400050005800621102000000000000000900000000000000076800d23e011de83e05"),
                new Sample(
                        call(Kind.TIME_TO_LIVE, 7),
                        "084b10021801200028003000400050005800621103000000000000000900000000000000076800d23e011de83e05"),
                new Sample(
                        call(Kind.CHECK_PROMOTION, 7),
                        "084b10021801200028003000400050005800621104000000000000000900000000000000076800d23e011de83e05"));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void wireFormatIsStable(Sample sample) {
        var envelope = new Envelope(sample.message, ByteString.fromHex("1d"), 5);
        assertEquals(sample.hex, HEX.formatHex(RaftMessageCodec.encode(envelope)));

        Envelope decoded = RaftMessageCodec.decodeEnvelope(HEX.parseHex(sample.hex));
        assertInstanceOf(sample.message.getClass(), decoded.message());
        // Compare the encodings, because records compare arrays by identity.
        assertEquals(sample.hex, HEX.formatHex(RaftMessageCodec.encode(decoded)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"080a", "080b", "080a5001d23e011de83e05", "080a500162080000000000000001"})
    void localMessageWithoutTheFieldsOfAnExtensionStaysARaftMessage(String hex) {
        assertInstanceOf(
                RaftMessage.class, RaftMessageCodec.decodeEnvelope(HEX.parseHex(hex)).message());
    }

    @Test
    void malformedCallsAreRejected() {
        byte[] unknownKind = {99, 0, 0, 0, 0, 0, 0, 0, 0};
        for (byte[] body :
                List.of(
                        new byte[0],
                        new byte[1],
                        new byte[10],
                        unknownKind,
                        call(Kind.TIME_TO_LIVE).encode(),
                        call(Kind.RENEW, new long[PeerCall.MAX_VALUES + 1]).encode())) {
            assertThrows(IllegalArgumentException.class, () -> PeerCall.decode(2, 1, body));
        }
    }

    private static Message raft(MessageType type) {
        return MessageFactory.withoutPayload(type, 2, 1, 4);
    }

    static PeerCall call(Kind kind, long... values) {
        return new PeerCall(2, 1, kind, 9, values);
    }
}
