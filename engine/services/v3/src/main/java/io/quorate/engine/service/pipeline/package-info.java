/**
 * The request pipeline that all client APIs share (ADR 43). An API decodes a request, obtains a
 * {@link RequestContext} from the {@link Pipeline}, and reaches the member through that context.
 */
package io.quorate.engine.service.pipeline;
