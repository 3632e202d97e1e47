package io.quorate.engine.backup.restore;

/** Receives the progress of a restore or a verification, on the thread that runs it. */
public interface ProgressListener {
    /**
     * Reports the progress of a phase. May be called thousands of times per second.
     *
     * @param phase what is being done, such as {@code replaying log}
     * @param fraction the estimated share of the phase that is done, from 0 to 1
     */
    void onProgress(String phase, double fraction);
}
