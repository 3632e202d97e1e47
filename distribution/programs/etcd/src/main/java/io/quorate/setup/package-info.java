/**
 * {@code etcd init}, {@code etcd join} and {@code etcd leave}, which set up the hosts of a secure
 * cluster (ADR 59). They write ordinary configuration, and each can be repeated.
 */
package io.quorate.setup;
