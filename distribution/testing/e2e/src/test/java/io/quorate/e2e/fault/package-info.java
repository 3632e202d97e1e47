/**
 * Fault injection tests: SIGKILL, partitions, corruption, a full disk, memory exhaustion and API
 * fuzzing. Randomized tests print their seed.
 */
package io.quorate.e2e.fault;
