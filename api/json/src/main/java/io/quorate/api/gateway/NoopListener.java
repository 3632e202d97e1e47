package io.quorate.api.gateway;

import io.grpc.ServerCall;

/** A placeholder for the service's listener until the call has started. */
final class NoopListener<ReqT> extends ServerCall.Listener<ReqT> {}
