/**
 * Console queries about cluster health, metrics, users and roles, and the support bundle. Record
 * component names are the JSON field names that the console's JavaScript reads.
 */
package io.quorate.engine.service.console.status;
