package io.quorate.engine.service.host.call;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.quorate.engine.service.extension.ServiceHostEnv;
import io.quorate.engine.service.host.memory.ListenerMemory;
import io.quorate.engine.service.pipeline.Pipeline;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** What calls use of the member: the v3 API, the request pipeline and memory. Thread-safe. */
public final class MemberAccess {
    private final ServiceHostEnv env;
    private final ListenerMemory memory;
    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

    public MemberAccess(ServiceHostEnv env) {
        this.env = env;
        this.memory = new ListenerMemory(env.memory());
        for (ServerServiceDefinition service : env.v3Services()) {
            service.getMethods()
                    .forEach(method ->
                            methods.put(method.getMethodDescriptor().getFullMethodName(), method));
        }
    }

    public ListenerMemory memory() {
        return memory;
    }

    /** Returns the maximum size of a request or response. */
    public int maxMessageBytes() {
        return env.maxMessageBytes();
    }

    Pipeline pipeline() {
        return env.pipeline();
    }

    /** Returns a method of the v3 API. Its responses need not be generated messages. */
    @SuppressWarnings("unchecked") // the services keep the generated request types
    <ReqT> ServerMethodDefinition<ReqT, Object> method(MethodDescriptor<ReqT, ?> generated) {
        return (ServerMethodDefinition<ReqT, Object>)
                Objects.requireNonNull(methods.get(generated.getFullMethodName()));
    }
}
