package com.example.transport;

import io.quorate.api.text.MemberUrl;
import io.quorate.transport.link.Carrier;
import io.quorate.transport.link.Frames;
import io.quorate.transport.link.Pipe;
import io.quorate.transport.link.SocketPipe;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;

/** How bytes travel on a connection: here as they are, on sockets that are marked. */
record MarkedCarrier(int dscp) implements Carrier {
    @Override
    public String name() {
        return MarkedTransport.NAME;
    }

    @Override
    public List<String> applicationProtocols() {
        return List.of();
    }

    /**
     * The bytes are those of {@code tcp}. A carrier that changes them begins with a head of its
     * own.
     */
    @Override
    public boolean recognises(byte[] head) {
        return Frames.begin(head);
    }

    @Override
    public byte[] answerToOthers() {
        return Frames.preface();
    }

    @Override
    public Pipe accept(Socket raw, InputStream in, OutputStream out) throws IOException {
        return marked(raw, in, out);
    }

    @Override
    public Pipe connect(Socket raw, InputStream in, OutputStream out, MemberUrl url)
            throws IOException {
        return marked(raw, in, out);
    }

    private Pipe marked(Socket raw, InputStream in, OutputStream out) throws IOException {
        raw.setTrafficClass(dscp << 2);
        return new SocketPipe(raw, in, out);
    }
}
