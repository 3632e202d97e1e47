package io.quorate.engine.jwt;

import io.quorate.api.optional.OptionalLibrary;

/** Makes service binding resolve this module and its library. */
public final class NimbusLibrary implements OptionalLibrary {}
