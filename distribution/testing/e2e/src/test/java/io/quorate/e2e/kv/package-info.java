/**
 * Tests of the KV and Lease APIs: randomized comparisons with etcd and between storage plugins, and
 * bounded disk usage.
 */
package io.quorate.e2e.kv;
