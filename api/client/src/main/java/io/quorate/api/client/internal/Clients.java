package io.quorate.api.client.internal;

import io.quorate.api.client.Client;
import io.quorate.api.client.rpc.RpcClient;

/** Creates clients with a transport that applications cannot configure. */
public final class Clients {
    private Clients() {}

    /** Returns a client that sends its requests through the transport, and closes it. */
    public static Client over(RpcClient transport) {
        try {
            // The constructor is private, so that the public API names no internal type.
            var constructor = Client.class.getDeclaredConstructor(RpcClient.class);
            constructor.setAccessible(true);
            return constructor.newInstance(transport);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot create a client", e);
        }
    }
}
