/**
 * Cluster maintenance commands: members, endpoints, alarms, snapshots, defragmentation, leadership
 * transfer and downgrades.
 */
package io.quorate.etcdctl.command.cluster;
