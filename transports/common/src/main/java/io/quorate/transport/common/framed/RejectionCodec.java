package io.quorate.transport.common.framed;

import io.quorate.spi.transport.RejectionReason;
import io.quorate.transport.common.PeerRejectedException;

import java.io.DataInputStream;
import java.io.IOException;

/** Encodes the payload of a REJECTED frame: the name of the reason, and an explanation. */
final class RejectionCodec {
    private RejectionCodec() {}

    static byte[] encode(PeerRejectedException rejection) {
        return FrameCodec.encodePayload(out -> {
            out.writeUTF(rejection.reason().name());
            out.writeUTF(rejection.getMessage());
        });
    }

    static PeerRejectedException decode(byte[] payload) throws IOException {
        try (DataInputStream in = FrameCodec.payloadInput(payload)) {
            return new PeerRejectedException(RejectionReason.valueOf(in.readUTF()), in.readUTF());
        } catch (IllegalArgumentException e) {
            throw new IOException("rejected for a reason that this release does not know", e);
        }
    }
}
