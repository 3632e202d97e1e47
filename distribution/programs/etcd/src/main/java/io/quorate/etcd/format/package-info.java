/** Formats file errors as Go does. */
package io.quorate.etcd.format;
