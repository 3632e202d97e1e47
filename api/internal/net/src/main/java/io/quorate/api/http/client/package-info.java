/**
 * A blocking HTTP/1.1 client for member URLs, built on Apache HttpCore. {@code HttpClient} is
 * thread-safe, pools connections per origin, and supports TCP, Unix domain sockets, TLS and HTTP
 * proxies.
 *
 * <p>Every request has a timeout and a response size limit. Only idempotent requests are retried.
 */
package io.quorate.api.http.client;
