/** The command line of {@code etcd} and its help text, both derived from the declared settings. */
package io.quorate.etcd.flags;
