/**
 * Types that describe how a member applies the log in a mixed cluster with etcd members, where
 * every command must have exactly the effect that it has in etcd (ADR 24).
 */
package io.quorate.engine.state.compat;
