/**
 * Request filters that protect browsers and the server: CORS, origin checks against cross-site
 * request forgery, and a host allowlist against DNS rebinding. Also contains helpers for plain-text
 * responses. All types are stateless or immutable.
 */
package io.quorate.api.http.server.filter;
