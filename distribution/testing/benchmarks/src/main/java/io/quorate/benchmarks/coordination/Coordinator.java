package io.quorate.benchmarks.coordination;

/** An embedded server and a client of that server, in one of three application JVMs. */
interface Coordinator {
    String VALUE = "v".repeat(256);

    /** A request that one thread repeats. */
    interface Operation {
        void run() throws Exception;
    }

    /** Returns a number that grows by one with each entry of the replicated log. */
    long logIndex() throws Exception;

    /** Returns a contender that acquires a lock and releases it at once. */
    Operation lock(String name);

    /** Returns an operation that writes {@link #VALUE} to a key. */
    Operation put(String key) throws Exception;
}
