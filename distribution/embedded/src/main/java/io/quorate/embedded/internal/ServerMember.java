package io.quorate.embedded.internal;

import io.quorate.server.QuorateServer;

import java.util.List;
import java.util.concurrent.Future;

/**
 * Runs a {@link QuorateServer}. Only {@link ServerLoader} may load this class, because the
 * application's class loader does not have the server.
 */
public final class ServerMember implements RunningMember {
    private final QuorateServer server;
    private final Future<?> terminated;

    /** Starts a member with these command-line arguments. */
    public ServerMember(List<String> flags) {
        this.server = QuorateServer.builder().flags(flags.toArray(String[]::new)).start();
        this.terminated = server.terminated();
    }

    @Override
    public Future<?> ready() {
        return server.ready();
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public long id() {
        return server.leadership().memberId();
    }

    @Override
    public long leaderId() {
        return server.leadership().leaderId();
    }

    @Override
    public void stop() {
        // The transferee may have just stopped, and the transfer would then time out.
        server.closeWithoutLeadershipTransfer();
    }
}
