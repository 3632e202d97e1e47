/**
 * Connects gRPC to the request pipeline. A service declares each method as an {@link Rpc}, and
 * {@link GrpcPipeline} serves the declarations.
 */
package io.quorate.engine.service.v3.rpc;
