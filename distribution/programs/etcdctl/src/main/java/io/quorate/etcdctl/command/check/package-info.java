/** The {@code check} commands: write performance, memory use and readiness for a live migration. */
package io.quorate.etcdctl.command.check;
