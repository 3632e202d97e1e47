/**
 * Tests of watch semantics: comparisons with etcd, and ordering and completeness under load and
 * crashes.
 */
package io.quorate.e2e.watch;
