/**
 * Implements {@code --namespace} by adding a key prefix to requests and stripping it from
 * responses.
 */
package io.quorate.proxy.namespace;
