/** The spans of the v3 API, with the names and attributes of etcd 3.7 (ADR 40). */
package io.quorate.engine.service.v3.tracing;
