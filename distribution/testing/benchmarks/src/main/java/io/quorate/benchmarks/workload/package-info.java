/**
 * Load generators (unary RPCs, watches, lease keep-alives, the v2 API) and the request mixes that
 * they send. A generator starts in its constructor and records latencies only during the
 * measurement window.
 */
package io.quorate.benchmarks.workload;
