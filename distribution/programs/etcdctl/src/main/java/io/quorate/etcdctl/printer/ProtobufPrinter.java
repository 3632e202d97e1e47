package io.quorate.etcdctl.printer;

import com.google.protobuf.Message;

import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.List;

/**
 * {@code -w protobuf}: the answer's message as it came. Of leases etcdctl prints the header alone,
 * and for a revoked one nothing; so do we.
 */
final class ProtobufPrinter extends Printer {
    ProtobufPrinter(Terminal terminal) {
        super(terminal);
    }

    @Override
    void printDefault(Message response) {
        terminal.print(response.toByteArray());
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
    public void timeToLive(LeaseTimeToLiveResponse response, boolean keys) {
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
        throw unsupported("protobuf");
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        throw unsupported("protobuf");
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        throw unsupported("protobuf");
    }
}
