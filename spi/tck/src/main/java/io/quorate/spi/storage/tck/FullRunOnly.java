package io.quorate.spi.storage.tck;

import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Skips a test and its setup in a {@linkplain Seeds#isQuickCheck() quick check}. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@DisabledIfSystemProperty(
        named = "storage.seedPercent",
        matches = "[0-9]{1,2}",
        disabledReason = "not part of a quick check")
@interface FullRunOnly {}
