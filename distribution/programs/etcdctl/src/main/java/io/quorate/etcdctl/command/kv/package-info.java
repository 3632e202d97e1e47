/** Commands for keys, transactions, watches and leases, and the parsers of their input. */
package io.quorate.etcdctl.command.kv;
