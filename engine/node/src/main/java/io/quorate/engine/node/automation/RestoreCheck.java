package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.RESTORING;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_BACKUP;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_PEERS;

import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.PeerStatus.RestorePlan;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a restore may begin. Each process checks the request against the backup and
 * publishes its {@link RestorePlan}. No member stops, and no pending member restores, before all
 * desired processes have published the same. Any thread may call {@link #plan}.
 */
final class RestoreCheck {
    private static final int MAX_BACKOFF_ROUNDS = 64;

    private final Backups backups;
    private final Backoff backoff = new Backoff(MAX_BACKOFF_ROUNDS);

    private Optional<Restore> request = Optional.empty();
    private volatile Optional<RestorePlan> plan = Optional.empty();
    private String error = "";

    RestoreCheck(Backups backups) {
        this.backups = backups;
    }

    Optional<RestorePlan> plan() {
        return plan;
    }

    /** Discards the plan unless it is for this request. */
    void setRequest(Optional<Restore> pending) {
        if (pending.equals(request)) return;
        request = pending;
        plan = Optional.empty();
        backoff.reset();
    }

    /** Checks the request if that is due, and returns why the restore cannot begin, if so. */
    Optional<Progress> findObstacle(DesiredMembership desired, String ownUrl, Peers peers) {
        Restore restore = request.orElseThrow();
        if (!backoff.skip()) check(restore);
        if (plan.isEmpty()) return Optional.of(WAITING_FOR_BACKUP.because(error));
        String prefix = "restore-id %d has not begun: ".formatted(restore.id());
        List<String> others =
                desired.desiredUrls().stream().filter(url -> !url.equals(ownUrl)).toList();
        List<String> silent = peers.silent(others);
        if (!silent.isEmpty()) {
            return Optional.of(
                    WAITING_FOR_PEERS.because(
                            prefix + "it needs all members; waiting for " + silent));
        }
        RestorePlan own = plan.get();
        List<PeerStatus> dissenting =
                peers.byUrl().values().stream()
                        .filter(peer ->
                                others.contains(peer.peerUrl()) && !peer.restorePlan().equals(plan))
                        .toList();
        if (dissenting.isEmpty()) return Optional.empty();
        List<String> histories =
                dissenting.stream()
                        .flatMap(peer ->
                                peer
                                        .restorePlan()
                                        .filter(other -> other.request().equals(own.request()))
                                        .map(other -> other.history() + " at " + peer.peerUrl())
                                        .stream())
                        .toList();
        if (!histories.isEmpty()) {
            return Optional.of(
                    WAITING_FOR_BACKUP.because(
                            prefix
                                    + "the members see different backups (history %s here, %s); copy the leader's backup to all hosts and choose its restore-history, or remove restore-id"
                                            .formatted(
                                                    own.history(), String.join(", ", histories))));
        }
        return Optional.of(
                RESTORING.because(
                        prefix
                                + "waiting for %s to read and accept the same request; if this lasts, see their logs"
                                        .formatted(
                                                dissenting.stream()
                                                        .map(PeerStatus::peerUrl)
                                                        .toList())));
    }

    /** Repeated even after a success, because the backup can change while the peers are awaited. */
    private void check(Restore restore) {
        backoff.start();
        try {
            requireUnused(restore);
            String description =
                    "%d/%s/%d"
                            .formatted(
                                    restore.id(),
                                    restore.time().map(String::valueOf).orElse(""),
                                    restore.revision().orElse(0));
            plan = Optional.of(new RestorePlan(description, backups.check(restore)));
        } catch (IOException e) {
            plan = Optional.empty();
            error = String.valueOf(e.getMessage());
        }
    }

    /** Throws if the backup records that a request has been carried out. */
    void requireUnused(Restore restore) throws IOException {
        long lastId = backups.lastRestoreId();
        if (restore.id() > lastId) return;
        throw new IOException(
                "restore-id %d has been used; to restore again, set restore-id=%d; otherwise remove it"
                        .formatted(restore.id(), lastId + 1));
    }
}
