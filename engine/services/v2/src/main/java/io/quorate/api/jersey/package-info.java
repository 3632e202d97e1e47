/**
 * Runs Jakarta REST resources with Jersey behind an {@code HttpHandler}.
 *
 * <p>{@code JerseyHandler} initializes Jersey on the first request. A request is buffered and then
 * processed on the thread that delivered it. {@code StreamingBody} supports long-polling and
 * streamed responses, and {@code FastPath} lets frequent requests bypass Jersey.
 */
package io.quorate.api.jersey;
