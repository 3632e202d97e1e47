package io.quorate.transport.common.framed;

import io.quorate.spi.transport.Peer;
import io.quorate.transport.common.PeerUrls;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The first frame that the dialing member sends.
 *
 * @param clusterId the sender's cluster ID
 * @param from the sender
 * @param to the ID of the intended receiver
 * @param version the sender's release
 * @param type the purpose of the connection
 * @param processId the random ID of the sending process; see {@link CopyDetector}
 */
record Handshake(
        long clusterId, Peer from, long to, String version, ConnectionType type, long processId) {
    /** The purpose of a connection. The ordinal is the value on the wire. */
    enum ConnectionType {
        /** Carries the messages of the dialing member. */
        MESSAGES,
        SNAPSHOT,
        /** Carries the messages of the accepting member; see {@link ReverseConnection}. */
        REVERSE
    }

    byte[] encode() {
        return FrameCodec.encodePayload(out -> {
            out.writeLong(clusterId);
            out.writeLong(from.memberId());
            out.writeLong(to);
            out.writeUTF(version);
            out.writeByte(type.ordinal());
            List<String> urls = PeerUrls.advertisedUrls(from);
            out.writeByte(urls.size());
            for (String url : urls) out.writeUTF(url);
            out.writeLong(processId);
        });
    }

    /** Returns the payload of the WELCOME frame: a zero byte, and the accepting process's ID. */
    static byte[] encodeWelcome(long processId) {
        return ByteBuffer.allocate(1 + Long.BYTES).putLong(1, processId).array();
    }

    /** Returns the process ID in a WELCOME frame. */
    static long decodeWelcome(byte[] payload) throws IOException {
        if (payload.length <= Long.BYTES || payload[0] != 0) {
            throw new IOException("malformed handshake");
        }
        return ByteBuffer.wrap(payload).getLong(1);
    }

    static Handshake decode(byte[] payload) throws IOException {
        try (DataInputStream in = FrameCodec.payloadInput(payload)) {
            long clusterId = in.readLong();
            long from = in.readLong();
            long to = in.readLong();
            String version = in.readUTF();
            ConnectionType type = ConnectionType.values()[in.readUnsignedByte()];
            List<String> urls = new ArrayList<>();
            for (int count = in.readUnsignedByte(); count > 0; count--) {
                urls.add(in.readUTF());
            }
            long processId = in.readLong();
            return new Handshake(clusterId, new Peer(from, urls), to, version, type, processId);
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
            throw new IOException("malformed handshake", e);
        }
    }
}
