package io.quorate.api.optional;

/**
 * Marks a module that only adds a library for which the engine has a {@code requires static}
 * clause. Service binding resolves the module, and with it the library, so an application on the
 * module path needs no {@code --add-modules}. Providers are never instantiated.
 */
public interface OptionalLibrary {}
