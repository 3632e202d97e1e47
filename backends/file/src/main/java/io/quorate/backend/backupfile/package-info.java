/** The backup store for {@code file:} URLs. */
package io.quorate.backend.backupfile;
