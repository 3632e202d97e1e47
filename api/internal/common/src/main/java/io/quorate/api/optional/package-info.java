/** Lookup of the modules that a build can omit, and the services that some of them provide. */
package io.quorate.api.optional;
