/**
 * The storage TCK. To test a plugin, extend each abstract {@code *Contract} class that applies to
 * it and return its provider.
 *
 * <p>{@link RaftLogContract} and {@link StateStoreContract} apply to every backend. {@link
 * ReopenContract}, {@link InterruptContract}, {@link SnapshotInstallContract} and {@link
 * BlackBoxContract} apply to durable backends; the last needs root on Linux to check fsync and a
 * full disk. {@link FaultContract}, {@link FullDiskContract} and {@link CompositionContract} run on
 * a {@link SimulatedDisk}, so they require that all file access goes through {@link
 * io.quorate.spi.storage.FileIo}. Tests of a part that the provider does not implement are skipped.
 *
 * <p>{@link StorageDecoratorContract} applies to storage decorators.
 *
 * <p>Randomized tests report their seed on failure. Use {@code -Dstorage.seed=N} to replay one
 * seed, and {@code -Dstorage.scale=K} to run K times as many.
 */
package io.quorate.spi.storage.tck;
