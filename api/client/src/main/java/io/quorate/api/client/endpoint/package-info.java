/** The syntax of client endpoints. */
package io.quorate.api.client.endpoint;
