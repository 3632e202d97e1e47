/**
 * The backup SPI. A {@link io.quorate.spi.backup.BackupStoreProvider} opens a {@link
 * io.quorate.spi.backup.BackupStore}, which holds the objects of continuous backups.
 *
 * <p>See {@link io.quorate.spi.plugin} for the versioning rules.
 */
package io.quorate.spi.backup;
