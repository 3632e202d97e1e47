/**
 * Users, roles and permission checks, following etcd's {@code auth} package. The apply thread
 * updates the {@link AuthStore}, which publishes an immutable {@link AuthState} that any thread can
 * query. Password verification and tokens are handled outside the state machine.
 */
package io.quorate.engine.state.auth;
