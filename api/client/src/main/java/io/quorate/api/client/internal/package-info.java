/** The parts of the client that only Quorate's programs use. */
package io.quorate.api.client.internal;
