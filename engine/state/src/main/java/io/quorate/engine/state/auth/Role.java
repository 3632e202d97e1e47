package io.quorate.engine.state.auth;

import io.quorate.engine.state.model.Permission;

import java.util.List;

/**
 * A stored role.
 *
 * @param permissions sorted by key
 */
public record Role(String name, List<Permission> permissions) {}
