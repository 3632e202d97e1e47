/** Converts the results and errors of the state machine to protobuf responses and gRPC statuses. */
package io.quorate.engine.service.v3.convert;
