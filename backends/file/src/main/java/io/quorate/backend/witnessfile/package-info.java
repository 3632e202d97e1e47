/** The witness store for {@code file:} URLs. */
package io.quorate.backend.witnessfile;
