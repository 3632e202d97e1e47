/**
 * Utilities shared by all modules: member URLs and host lookup, Go-compatible parsing and
 * formatting of values, JSON, structured log fields, redaction of secrets, and durable file
 * operations.
 *
 * <p>Where etcd's behavior or error messages come from Go's standard library, these classes
 * reproduce them.
 */
package io.quorate.api.common;
