/**
 * Password hashing and authentication tokens. {@link Authentication} resolves tokens to users and
 * follows the applied log to issue and invalidate them; {@link Passwords} computes bcrypt hashes
 * off the apply thread.
 */
package io.quorate.engine.auth;
