/** The parts of a support archive that come from a member's configuration and its files. */
package io.quorate.engine.server.support;
