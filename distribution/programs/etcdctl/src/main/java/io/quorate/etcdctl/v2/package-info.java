/**
 * The v2 command-line client, selected by {@code ETCDCTL_API=2}. It has its own flag parser, help
 * layout and HTTP client, and matches etcdctl 3.4.
 */
package io.quorate.etcdctl.v2;
