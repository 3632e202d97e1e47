package io.quorate.transport.common.framed;

import io.quorate.spi.transport.Peer;
import io.quorate.transport.common.PeerUrls;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * How a member introduces itself on a connection that it makes.
 *
 * @param clusterId of the sender
 * @param from the sender
 * @param to whom the sender means to talk to
 * @param version release of the sender
 * @param type what the connection is for
 */
record Handshake(long clusterId, Peer from, long to, String version, ConnectionType type) {
    /** What a connection carries. The order is the number on the wire. */
    enum ConnectionType {
        MESSAGES,
        SNAPSHOT
    }

    byte[] encode() {
        return FrameCodec.encodePayload(out -> {
            out.writeLong(clusterId);
            out.writeLong(from.memberId());
            out.writeLong(to);
            out.writeUTF(version);
            out.writeByte(type.ordinal());
            List<String> urls = PeerUrls.advertised(from);
            out.writeByte(urls.size());
            for (String url : urls) out.writeUTF(url);
        });
    }

    static Handshake decode(byte[] payload) throws IOException {
        try (DataInputStream in = FrameCodec.payloadInput(payload)) {
            long cluster = in.readLong();
            long from = in.readLong();
            long to = in.readLong();
            String version = in.readUTF();
            ConnectionType type = ConnectionType.values()[in.readUnsignedByte()];
            List<String> urls = new ArrayList<>();
            for (int count = in.readUnsignedByte(); count > 0; count--) {
                urls.add(in.readUTF());
            }
            return new Handshake(cluster, new Peer(from, urls), to, version, type);
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
            throw new IOException("a greeting that makes no sense", e);
        }
    }
}
