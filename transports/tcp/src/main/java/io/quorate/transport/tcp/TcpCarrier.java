package io.quorate.transport.tcp;

import io.quorate.api.text.MemberUrl;
import io.quorate.transport.link.Carrier;
import io.quorate.transport.link.Frames;
import io.quorate.transport.link.Pipe;
import io.quorate.transport.link.SocketPipe;

import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;

/** The frames of a link right on the socket. */
final class TcpCarrier implements Carrier {
    @Override
    public String name() {
        return "tcp";
    }

    @Override
    public List<String> applicationProtocols() {
        return List.of();
    }

    @Override
    public boolean recognises(byte[] head) {
        return Frames.begin(head);
    }

    @Override
    public byte[] answerToOthers() {
        return Frames.preface();
    }

    @Override
    public boolean writesStraightThrough() {
        return true;
    }

    @Override
    public Pipe accept(Socket raw, InputStream in, OutputStream out) {
        return new SocketPipe(raw, in, out);
    }

    @Override
    public Pipe connect(Socket raw, InputStream in, OutputStream out, MemberUrl url) {
        return new SocketPipe(raw, in, out);
    }
}
