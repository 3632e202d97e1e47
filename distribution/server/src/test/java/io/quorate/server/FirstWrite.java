package io.quorate.server;

import io.quorate.api.client.Client;

import java.io.IOException;

/** Starts a member without a client port, and writes a key. {@link GuestIT} runs it. */
public final class FirstWrite {
    private FirstWrite() {}

    public static void main(String[] arguments) throws IOException {
        try (QuorateServer server = GuestApplication.builder(0, 1).start();
                Client client = server.client()) {
            client.kv().put("k", "v");
        }
    }
}
