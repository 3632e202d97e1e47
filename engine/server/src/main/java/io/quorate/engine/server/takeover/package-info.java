/**
 * Converts the data directory of an etcd 3.5 to 3.7 member in place when Quorate first starts on
 * it.
 */
package io.quorate.engine.server.takeover;
