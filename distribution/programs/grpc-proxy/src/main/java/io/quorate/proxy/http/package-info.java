/** The proxy's HTTP endpoints for health checks and Prometheus metrics. */
package io.quorate.proxy.http;
