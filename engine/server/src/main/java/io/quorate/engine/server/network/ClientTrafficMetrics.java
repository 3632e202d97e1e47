package io.quorate.engine.server.network;

import io.quorate.api.http.grpc.server.TrafficListener;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;

/** Counts the gRPC bytes received from and sent to clients. Thread-safe. */
final class ClientTrafficMetrics implements TrafficListener {
    private final Counter received;
    private final Counter sent;

    ClientTrafficMetrics(MetricRegistry metrics) {
        received =
                metrics.counter(
                        "etcd_network_client_grpc_received_bytes_total",
                        "The total number of bytes received from grpc clients.");
        sent =
                metrics.counter(
                        "etcd_network_client_grpc_sent_bytes_total",
                        "The total number of bytes sent to grpc clients.");
    }

    @Override
    public void received(int bytes) {
        received.add(bytes);
    }

    @Override
    public void sent(int bytes) {
        sent.add(bytes);
    }
}
