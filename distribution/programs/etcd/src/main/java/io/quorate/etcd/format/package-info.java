/**
 * Formats durations and file errors as Go does, so that messages match etcd's, and parses memory
 * sizes.
 */
package io.quorate.etcd.format;
