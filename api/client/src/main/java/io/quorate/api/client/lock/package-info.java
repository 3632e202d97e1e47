/**
 * Locks and elections (ADR 54). {@link io.quorate.api.client.lock.Locks} is the entry point, and
 * {@link io.quorate.api.client.lock.LockQueue} has the protocol.
 */
package io.quorate.api.client.lock;
