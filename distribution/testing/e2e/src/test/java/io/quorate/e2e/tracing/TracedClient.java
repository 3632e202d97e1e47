package io.quorate.e2e.tracing;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;

import java.util.concurrent.atomic.AtomicLong;

/** A client whose calls all have the same parent span, in a trace of their own. */
final class TracedClient implements AutoCloseable {
    private static final AtomicLong TRACE_IDS = new AtomicLong();

    final String traceId = "%032x".formatted(TRACE_IDS.incrementAndGet());
    final String traceparent;
    final Channel channel;
    final KVGrpc.KVBlockingStub kv;
    final LeaseGrpc.LeaseBlockingV2Stub lease;
    final WatchGrpc.WatchBlockingV2Stub watch;
    private final EtcdClient client;

    TracedClient(Member member) {
        this(member, true, "vendor=1");
    }

    TracedClient(Member member, boolean sampled, String tracestate) {
        traceparent = "00-" + traceId + "-b7ad6b7169203331-" + (sampled ? "01" : "00");
        var headers = new Metadata();
        headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), traceparent);
        headers.put(Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER), tracestate);
        client = new EtcdClient(member);
        channel =
                ClientInterceptors.intercept(
                        client.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
        kv = KVGrpc.newBlockingStub(channel);
        lease = LeaseGrpc.newBlockingV2Stub(channel);
        watch = WatchGrpc.newBlockingV2Stub(channel);
    }

    boolean owns(OtlpCollector.Received span) {
        return span.traceId().equals(traceId);
    }

    @Override
    public void close() {
        client.close();
    }
}
