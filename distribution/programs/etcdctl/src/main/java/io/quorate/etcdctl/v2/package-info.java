/**
 * The v2 command-line client, selected by {@code ETCDCTL_API=2} or by a v2-only command. It has its
 * own flag parser, help layout and HTTP client, and matches etcdctl 3.4.
 */
package io.quorate.etcdctl.v2;
