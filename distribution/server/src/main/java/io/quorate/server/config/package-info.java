/**
 * Merges flags, {@code ETCD_*} environment variables, the YAML configuration file and distribution
 * defaults into a validated server configuration. Used only by the main thread during start-up.
 */
package io.quorate.server.config;
