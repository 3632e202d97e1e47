/**
 * The interface between the services and the module that exports spans. It has no OpenTelemetry
 * types, so that a member without tracing never loads them (ADR 40).
 */
package io.quorate.engine.service.tracing;
