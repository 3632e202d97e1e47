/** The output of {@code --help}, and the memory limit for the start script. */
package io.quorate.etcd.flags;
