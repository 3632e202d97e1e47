/**
 * Request parsing, error types and response helpers shared by the v2 resources. Parsing follows
 * Go's {@code net/http}, so that edge cases behave as in etcd.
 */
package io.quorate.engine.service.v2.protocol;
