/**
 * The users and roles of the v2 API, which are stored in the v2 store, and the authorization of v2
 * requests under both v2 and v3 auth.
 */
package io.quorate.engine.service.v2.auth;
