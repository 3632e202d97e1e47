package io.quorate.proxy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.proto.memory.ParsedSize;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Estimates the parsed size of requests, which can be many times their size on the wire. It finds
 * their types by method name, because the cache also parses requests that are forwarded as bytes.
 * Health checks and lease renewals may use the reserve.
 */
final class ProxyRequestClassifier implements ServerMemory.RequestClassifier {
    private static final Set<String> ESSENTIAL_PATHS =
            Set.of(
                    "/etcdserverpb.Lease/LeaseKeepAlive",
                    "/grpc.health.v1.Health/Check",
                    "/health",
                    "/proxy/health");

    private final Map<String, Descriptor> requestTypes = new HashMap<>();

    ProxyRequestClassifier() {
        for (ServiceDescriptor service : ProxyServices.SERVICES) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                if (method.getRequestMarshaller()
                                instanceof MethodDescriptor.PrototypeMarshaller<?> marshaller
                        && marshaller.getMessagePrototype() instanceof Message prototype) {
                    requestTypes.put(method.getFullMethodName(), prototype.getDescriptorForType());
                }
            }
        }
    }

    @Override
    public boolean isEssential(String target) {
        int queryStart = target.indexOf('?');
        return ESSENTIAL_PATHS.contains(queryStart < 0 ? target : target.substring(0, queryStart));
    }

    @Override
    public long parsedBytes(MethodDescriptor<?, ?> method, byte[] message) {
        Descriptor type = requestTypes.get(method.getFullMethodName());
        return type == null ? message.length : ParsedSize.estimateRequest(type, message);
    }
}
