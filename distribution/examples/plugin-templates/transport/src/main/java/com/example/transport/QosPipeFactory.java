package com.example.transport;

import io.quorate.api.common.MemberUrl;
import io.quorate.transport.common.framed.Pipe;
import io.quorate.transport.common.framed.PipeFactory;
import io.quorate.transport.common.framed.Preface;
import io.quorate.transport.common.framed.SocketPipe;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;

/**
 * Defines how bytes are sent on a connection. This factory sends them unchanged, and sets the DSCP
 * value of the socket.
 */
record QosPipeFactory(int dscp) implements PipeFactory {
    @Override
    public String name() {
        return QosTransport.NAME;
    }

    @Override
    public List<String> applicationProtocols() {
        return List.of();
    }

    /**
     * The wire format is that of the {@code tcp} transport. A factory that changes the format needs
     * its own connection preface.
     */
    @Override
    public boolean matchesPrefix(byte[] head) {
        return Preface.matches(head);
    }

    @Override
    public byte[] mismatchResponse() {
        return Preface.bytes();
    }

    @Override
    public Pipe accept(Socket socket, InputStream in, OutputStream out) throws IOException {
        return newPipe(socket, in, out);
    }

    @Override
    public Pipe connect(Socket socket, InputStream in, OutputStream out, MemberUrl url)
            throws IOException {
        return newPipe(socket, in, out);
    }

    private Pipe newPipe(Socket socket, InputStream in, OutputStream out) throws IOException {
        socket.setTrafficClass(dscp << 2);
        return new SocketPipe(socket, in, out);
    }
}
