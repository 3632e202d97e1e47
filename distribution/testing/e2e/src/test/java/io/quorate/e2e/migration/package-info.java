/**
 * Tests of moving between etcd and Quorate: snapshots, v2 data directories and live migration
 * through a mixed cluster.
 */
package io.quorate.e2e.migration;
