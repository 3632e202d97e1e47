package io.quorate.transport.common;

import io.quorate.spi.transport.RejectionReason;
import io.quorate.transport.common.framed.FrameCodec;

import java.io.DataInputStream;
import java.io.IOException;

/** Signals that one side of a peer connection rejected the other. */
public final class PeerRejectedException extends IOException {
    private static final long serialVersionUID = 1;

    private final RejectionReason reason;

    public PeerRejectedException(RejectionReason reason, String explanation) {
        super(explanation);
        this.reason = reason;
    }

    public RejectionReason reason() {
        return reason;
    }

    public byte[] encode() {
        return FrameCodec.encodePayload(out -> {
            out.writeUTF(reason.name());
            out.writeUTF(getMessage());
        });
    }

    public static PeerRejectedException decode(byte[] payload) throws IOException {
        try (DataInputStream in = FrameCodec.payloadInput(payload)) {
            return new PeerRejectedException(RejectionReason.valueOf(in.readUTF()), in.readUTF());
        } catch (IllegalArgumentException e) {
            throw new IOException("rejected for a reason that this release does not know", e);
        }
    }
}
