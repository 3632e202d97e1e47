package io.quorate.setup;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.Member;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Reads and changes the membership as root, through the client API. */
final class Members implements AutoCloseable {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** A cluster refuses changes until its voters have been connected for five seconds. */
    private static final Duration PATIENCE = Duration.ofSeconds(45);

    /** After this time, a voter that accepts no connection is the reason for a refusal. */
    private static final Duration DIAGNOSIS_DELAY = Duration.ofSeconds(10);

    private static final int CONNECT_TIMEOUT_MILLIS = 2000;

    private final long startNanos = System.nanoTime();
    private final Client client;
    private final String ownPeerUrl;

    Members(Host host, List<String> endpoints) throws IOException {
        client =
                Client.connect(
                        ClientConfig.fromDirectory(host.administrator().path()).toBuilder()
                                .endpoints(endpoints)
                                .callTimeout(CALL_TIMEOUT)
                                .build());
        ownPeerUrl = host.peerUrl().text();
    }

    /** The members at one moment. */
    record View(List<Member> all, Optional<Member> self) {}

    private View list() {
        List<Member> all = client.cluster().list(true).getMembersList();
        return new View(
                all,
                all.stream()
                        .filter(member -> member.getPeerURLsList().contains(ownPeerUrl))
                        .findFirst());
    }

    /** Returns the current members. */
    View read() {
        return retry("cannot list the members", () -> Optional.of(list()));
    }

    /** Makes this host a member that has never started. An earlier member at its URL is removed. */
    View addAsLearner() {
        return retry(
                "the cluster does not accept a new member",
                () -> {
                    View view = list();
                    if (view.self.isEmpty()) {
                        change(view, () -> client.cluster().add(List.of(ownPeerUrl), true));
                    } else if (view.self.get().getClientURLsCount() > 0) {
                        change(
                                view,
                                () -> client.cluster().remove(view.self.orElseThrow().getID()));
                    } else {
                        return Optional.of(view);
                    }
                    return Optional.empty();
                });
    }

    /** Waits until this host's member has started, and votes. */
    View awaitVoter() {
        return retry(
                "the member is configured, but does not vote yet",
                () ->
                        Optional.of(list())
                                .filter(view ->
                                        view.self
                                                .filter(self ->
                                                        !self.getIsLearner()
                                                                && self.getClientURLsCount() > 0)
                                                .isPresent()));
    }

    /** Removes this host's member, if it is one, and returns the others. */
    View removeSelf() {
        return retry(
                "the cluster does not remove the member",
                () -> {
                    View view = list();
                    if (view.self.isEmpty()) return Optional.of(view);
                    change(view, () -> client.cluster().remove(view.self.orElseThrow().getID()));
                    return Optional.empty();
                });
    }

    /** Changes the membership, or fails for good if another voter is down. */
    private void change(View view, Runnable request) {
        try {
            request.run();
        } catch (StatusRuntimeException refusal) {
            if (System.nanoTime() - startNanos < DIAGNOSIS_DELAY.toNanos()) throw refusal;
            for (Member member : view.all) {
                if (member.getIsLearner()
                        || view.self.equals(Optional.of(member))
                        || isReachable(member)) continue;
                throw new ConfigException(
                        "the cluster refuses the change while the member %s is down; start it or, if its host is gone, run \"etcdctl member remove %x\" on a member's host. Then repeat this command"
                                .formatted(member.getName(), member.getID()),
                        refusal);
            }
            throw refusal;
        }
    }

    private static boolean isReachable(Member member) {
        try (var socket = new Socket()) {
            socket.connect(
                    MemberUrl.parse(member.getPeerURLs(0)).address(), CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static View retry(String failure, Supplier<Optional<View>> step) {
        String reason = "it is still starting or catching up";
        for (long start = System.nanoTime(); System.nanoTime() - start < PATIENCE.toNanos(); ) {
            try {
                Optional<View> result = step.get();
                if (result.isPresent()) return result.get();
            } catch (StatusRuntimeException e) {
                reason = String.valueOf(e.getStatus().getDescription());
            }
            LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
        throw new ConfigException(
                "%s: %s; check the logs of the members, and that they reach each other's peer ports, then repeat this command"
                        .formatted(failure, reason));
    }

    @Override
    public void close() {
        client.close();
    }
}
