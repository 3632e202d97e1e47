/** Continuous backup, point-in-time restore and the runbooks that describe them. */
package io.quorate.e2e.backup;
