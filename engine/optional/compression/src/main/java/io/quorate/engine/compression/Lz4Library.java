package io.quorate.engine.compression;

import io.quorate.api.optional.OptionalLibrary;

/** Makes service binding resolve this module and its library. */
public final class Lz4Library implements OptionalLibrary {}
