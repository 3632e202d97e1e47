/** Runs the Jakarta REST resources of plugins with Jersey, and injects their dependencies. */
package io.quorate.engine.service.host.rest;
