/** Formats durations and file errors as Go does, so that messages match etcd's. */
package io.quorate.etcd.format;
