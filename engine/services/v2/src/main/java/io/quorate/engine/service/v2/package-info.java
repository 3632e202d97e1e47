/**
 * The etcd v2 HTTP API. {@link V2Api} assembles the Jersey resources, filters and error mapping.
 * Responses match those of etcd 3.4.
 */
package io.quorate.engine.service.v2;
