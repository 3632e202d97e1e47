/** Samples spans with the OpenTelemetry SDK, and exports them with OTLP in bounded memory. */
package io.quorate.engine.tracing;
