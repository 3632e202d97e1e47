/** The load generator, and the requests that the scenarios send. */
package io.quorate.benchmarks.workload;
