/** The configuration of a client, and the reasons for which it may fail to connect. */
package io.quorate.api.client.connection;
