/**
 * Decorators for KV requests: the cache for serializable reads, and the monotonic-read guarantee of
 * {@code --experimental-serializable-ordering}. Both are thread-safe.
 */
package io.quorate.proxy.kv;
