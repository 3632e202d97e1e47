package io.quorate.e2e.javaclient;

import io.quorate.api.client.Client;

/** What some clients do during the faults of {@link ClientFaultIT}. It knows of no fault. */
interface Workload {
    /** Starts the tasks, and declares the progress that they must make. */
    void start(WorkloadRunner runner);

    /**
     * Checks the result. The cluster is healthy, the repeated tasks have ended, and the workload's
     * clients are still open.
     *
     * @param observer a client that bypasses the proxies
     */
    void check(Client observer);
}
