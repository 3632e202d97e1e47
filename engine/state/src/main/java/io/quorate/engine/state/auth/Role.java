package io.quorate.engine.state.auth;

import io.quorate.engine.state.model.Permission;

import java.util.List;

/**
 * A role as it is stored.
 *
 * @param permissions in order of their keys
 */
public record Role(String name, List<Permission> permissions) {}
