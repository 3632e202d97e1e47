package com.example.server;

import io.quorate.server.QuorateServer;

/** Runs a member with the flags of {@code bin/etcd}, until it fails or gets a signal. */
public final class Main {
    public static void main(String[] flags) {
        QuorateServer server = QuorateServer.builder().flags(flags).start();
        Runtime.getRuntime().addShutdownHook(new Thread(server::close));
        server.terminated().join();
    }
}
