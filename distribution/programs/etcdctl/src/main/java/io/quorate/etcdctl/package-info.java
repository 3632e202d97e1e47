/**
 * Entry point of {@code bin/etcdctl}. {@code Etcdctl} assembles the v3 command tree, and {@code
 * Warmup} is the training run for the AOT cache.
 *
 * <p>Help texts, output, error messages and exit codes match those of etcd's tool, because scripts
 * depend on them. Arguments and output are byte strings (one {@code char} per byte).
 */
package io.quorate.etcdctl;
