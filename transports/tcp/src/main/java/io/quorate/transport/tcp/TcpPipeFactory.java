package io.quorate.transport.tcp;

import io.quorate.api.common.MemberUrl;
import io.quorate.transport.common.framed.Pipe;
import io.quorate.transport.common.framed.PipeFactory;
import io.quorate.transport.common.framed.Preface;
import io.quorate.transport.common.framed.SocketPipe;

import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;

/** Carries the framed protocol directly on the socket. */
final class TcpPipeFactory implements PipeFactory {
    @Override
    public String name() {
        return "tcp";
    }

    @Override
    public List<String> applicationProtocols() {
        return List.of();
    }

    @Override
    public boolean matchesPrefix(byte[] prefix) {
        return Preface.matches(prefix);
    }

    @Override
    public byte[] mismatchResponse() {
        return Preface.bytes();
    }

    @Override
    public boolean supportsDirectWrites() {
        return true;
    }

    @Override
    public Pipe accept(Socket rawSocket, InputStream in, OutputStream out) {
        return new SocketPipe(rawSocket, in, out);
    }

    @Override
    public Pipe connect(Socket rawSocket, InputStream in, OutputStream out, MemberUrl url) {
        return new SocketPipe(rawSocket, in, out);
    }
}
