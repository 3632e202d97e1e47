/** The boundary between the application and the isolated class loader of the server. */
package io.quorate.embedded.internal;
