/**
 * One benchmark per command (load, failover, compaction and so on). {@code BenchmarkRunner} runs a
 * scenario against each server in alternating rounds.
 */
package io.quorate.benchmarks.scenario;
