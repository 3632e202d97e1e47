/**
 * Benchmarks of a storage plugin's Raft log and state store in isolation, and of a whole member
 * with a large data set.
 */
package io.quorate.benchmarks.storage;
