package io.quorate.api.gateway;

import io.grpc.ServerCall;

/** Stands for the service's until that has taken the call. */
final class NoopListener<Q> extends ServerCall.Listener<Q> {}
