package io.quorate.backend.xodus;

import io.quorate.spi.storage.LogPosition;

import quorate.shaded.jetbrains.exodus.env.Transaction;

/**
 * The Xodus read transaction behind a view. If no commit intervenes, it is reused for the next
 * view, because beginning a transaction costs as much as a read. Not thread-safe.
 *
 * @param commitNumber the last commit that the transaction is guaranteed to include
 * @param release ends the transaction and frees the data that no other transaction can see
 */
record ReadSnapshot(
        XodusDatabase database,
        Transaction transaction,
        LogPosition applied,
        long commitNumber,
        Runnable release) {}
