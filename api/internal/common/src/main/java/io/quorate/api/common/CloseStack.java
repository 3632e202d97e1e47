package io.quorate.api.common;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Closes resources in the reverse order of their registration. Not thread-safe.
 *
 * <p>Code that opens several resources adds each as soon as it is open. The same stack then serves
 * a failed start, whichever step failed, and a regular shutdown.
 */
public final class CloseStack implements AutoCloseable {
    private final SequencedSet<AutoCloseable> resources = new LinkedHashSet<>();

    /**
     * Adds a resource, which is closed before all earlier ones, and returns it. A resource that is
     * already on the stack moves to the top.
     */
    public <T extends AutoCloseable> T add(T resource) {
        resources.addLast(resource);
        return resource;
    }

    /** Adds an action that runs in place of closing a resource. */
    public void defer(Runnable action) {
        resources.addLast(action::run);
    }

    /** Closes all resources because of a failure, to which any errors are added as suppressed. */
    public void closeAfter(Throwable failure) {
        while (!resources.isEmpty()) {
            try {
                closeLast();
            } catch (Exception | Error e) {
                if (e != failure) failure.addSuppressed(e);
            }
        }
    }

    /** Closes all resources, even if some fail, and then throws the first error. Idempotent. */
    @Override
    public void close() {
        try {
            while (!resources.isEmpty()) closeLast();
        } catch (RuntimeException | Error e) {
            closeAfter(e);
            throw e;
        } catch (Exception e) {
            closeAfter(e);
            throw new IllegalStateException("failed to close a resource", e);
        }
    }

    /** Hides a pending interrupt, which would cut short the resource's waits and file I/O. */
    private void closeLast() throws Exception {
        boolean interrupted = Thread.interrupted();
        try {
            resources.removeLast().close();
        } finally {
            if (interrupted) Thread.currentThread().interrupt();
        }
    }
}
