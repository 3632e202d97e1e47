package io.quorate.engine.server.network;

import io.quorate.api.http.grpc.server.TrafficListener;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;

/** Counts the gRPC bytes received from and sent to clients. Thread-safe. */
final class ClientTrafficMetrics implements TrafficListener {
    private final Counter receivedBytes;
    private final Counter sentBytes;

    ClientTrafficMetrics(MetricRegistry metrics) {
        receivedBytes =
                metrics.counter(
                        "etcd_network_client_grpc_received_bytes_total",
                        "The total number of bytes received from grpc clients.");
        sentBytes =
                metrics.counter(
                        "etcd_network_client_grpc_sent_bytes_total",
                        "The total number of bytes sent to grpc clients.");
    }

    @Override
    public void recordBytesReceived(int bytes) {
        receivedBytes.add(bytes);
    }

    @Override
    public void recordBytesSent(int bytes) {
        sentBytes.add(bytes);
    }
}
