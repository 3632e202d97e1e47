/**
 * The {@code static} discovery plugin, which takes the initial cluster from {@code
 * --initial-cluster}.
 */
package io.quorate.discovery.fixed;
