/**
 * What gRPC calls and REST requests share: the caller's identity, the store, and plugin invocation.
 */
package io.quorate.engine.service.host.call;
