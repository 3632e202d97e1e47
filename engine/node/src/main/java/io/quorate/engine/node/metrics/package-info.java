/**
 * Registers and updates the metrics of a member under etcd's names and help texts, which dashboards
 * depend on. Thread-safe unless a method says otherwise.
 */
package io.quorate.engine.node.metrics;
