/**
 * Console queries about users and roles, and the support archive. Record component names are the
 * JSON field names that the console's JavaScript reads.
 */
package io.quorate.engine.service.console.status;
