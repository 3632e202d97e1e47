/**
 * Watches on keys and ranges. {@link WatchHub} dispatches the events of each revision to bounded
 * per-stream queues, and a consumer polls its {@link WatchStream}. As in etcd, a watcher is either
 * synced and receives live events, or unsynced and catches up from the history. A slow consumer
 * never blocks the apply thread or other consumers.
 */
package io.quorate.engine.state.watch;
