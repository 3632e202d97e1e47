package io.quorate.api.http.grpc.server;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The methods of a server, indexed by {@code :path}. Immutable. */
final class MethodRegistry {
    private final Map<String, ServerMethodDefinition<?, ?>> methodsByPath = new HashMap<>();
    private final Set<String> serviceNames = new HashSet<>();

    /**
     * Indexes the methods of the given services.
     *
     * @throws IllegalArgumentException if two services define the same method
     */
    MethodRegistry(Collection<ServerServiceDefinition> definitions) {
        for (ServerServiceDefinition service : definitions) {
            serviceNames.add(service.getServiceDescriptor().getName());
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                String name = method.getMethodDescriptor().getFullMethodName();
                if (methodsByPath.put("/" + name, method) != null) {
                    throw new IllegalArgumentException("two services define the method " + name);
                }
            }
        }
    }

    Optional<ServerMethodDefinition<?, ?>> findByPath(String path) {
        return Optional.ofNullable(methodsByPath.get(path));
    }

    /** Returns the status for an unknown path, with grpc-go's description. */
    Status unimplementedStatus(String path) {
        int slash = path.lastIndexOf('/');
        if (slash <= 0) {
            return Status.UNIMPLEMENTED.withDescription("malformed method name: \"" + path + "\"");
        }
        String service = path.substring(1, slash);
        String method = path.substring(slash + 1);
        return Status.UNIMPLEMENTED.withDescription(
                serviceNames.contains(service)
                        ? "unknown method " + method + " for service " + service
                        : "unknown service " + service);
    }
}
