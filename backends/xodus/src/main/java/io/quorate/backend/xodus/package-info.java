/**
 * A Raft log and a state store on JetBrains Xodus.
 *
 * <p>{@code XodusLogStore} and {@code XodusStateStore} each use one {@code XodusDatabase}, a
 * wrapper around a Xodus environment. Xodus's own file I/O is replaced by {@code
 * ChecksummedLogFiles}, which adds page checksums and records the durable end of the Xodus log in a
 * {@code Checkpoint}. The state store is wrapped in a {@code BufferedStateStore}, and looks keys up
 * in a {@code TreeIndex}. All writes run on dedicated threads that are never interrupted. A
 * snapshot install or a defragmentation fills a new environment, and {@code CurrentGeneration}
 * switches to it atomically.
 */
package io.quorate.backend.xodus;
