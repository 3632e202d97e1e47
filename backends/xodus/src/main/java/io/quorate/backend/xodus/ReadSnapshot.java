package io.quorate.backend.xodus;

import io.quorate.spi.storage.LogPosition;

import jetbrains.exodus.env.Transaction;

/**
 * A read transaction of one view, and of the next one when no commit came in between: to begin one
 * costs as much as a read. Its trees are not safe for threads.
 *
 * @param commitNumber number of the last commit that it is sure to show
 * @param release lets the transaction go, and with it what only it shows
 */
record ReadSnapshot(
        XodusDatabase database,
        Transaction transaction,
        LogPosition applied,
        long commitNumber,
        Runnable release) {}
