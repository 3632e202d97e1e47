/** Process-wide logging in the JSON and console formats of etcd's zap logger. Thread-safe. */
package io.quorate.etcd.logging;
