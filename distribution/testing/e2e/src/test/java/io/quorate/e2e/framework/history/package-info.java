/**
 * Clients that record their operations and watch events for the linearizability checker and the
 * watch validator.
 */
package io.quorate.e2e.framework.history;
