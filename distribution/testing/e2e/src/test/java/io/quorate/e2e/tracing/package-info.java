/** Distributed tracing, with an OTLP collector and in comparison with etcd. */
package io.quorate.e2e.tracing;
