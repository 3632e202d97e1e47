/**
 * Immutable settings of a member ({@link NodeConfig}, {@link MaintenanceConfig}) and the etcd
 * version that it implements.
 */
package io.quorate.engine.node.config;
