/**
 * The content of backup objects. {@link io.quorate.engine.backup.format.BackupWriter} encodes and
 * uploads them, and {@link io.quorate.engine.backup.format.BackupReader} downloads and verifies
 * them. All integers are big-endian.
 */
package io.quorate.engine.backup.format;
