/**
 * Determines the initial membership on a member's first start: runs discovery, validates the
 * result, and either bootstraps a new cluster or joins a running one.
 */
package io.quorate.engine.server.bootstrap;
