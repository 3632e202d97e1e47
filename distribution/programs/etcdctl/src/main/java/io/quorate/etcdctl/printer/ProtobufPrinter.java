package io.quorate.etcdctl.printer;

import com.google.protobuf.Message;

import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;

/**
 * Implements {@code -w protobuf}: the serialized response. Like etcd's tool, it prints only the
 * header of lease responses and does not support lease revocation.
 */
final class ProtobufPrinter extends Printer {
    ProtobufPrinter(Terminal terminal) {
        super(terminal);
    }

    @Override
    void printDefault(Message response) {
        // Not as one array, which would be a second copy of a large response.
        var out =
                new OutputStream() {
                    @Override
                    public void write(int value) {
                        terminal.print(new byte[] {(byte) value});
                    }

                    @Override
                    public void write(byte[] bytes, int offset, int length) {
                        terminal.print(Arrays.copyOfRange(bytes, offset, offset + length));
                    }
                };
        try {
            response.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // the terminal throws ExitException instead
        }
    }

    @Override
    public void grant(LeaseGrantResponse response) {
        printDefault(response.getHeader());
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
        printDefault(response.getHeader());
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean includeKeys) {
        printDefault(response.getHeader());
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
        printDefault(response.getHeader());
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
        throw new ExitException(
                ExitException.BAD_FEATURE,
                "marshal unsupported for type *clientv3.LeaseRevokeResponse");
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        throw unsupportedFormatError("protobuf");
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        throw unsupportedFormatError("protobuf");
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        throw unsupportedFormatError("protobuf");
    }
}
