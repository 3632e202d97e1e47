/**
 * The settings of a member. Each is declared once, as a {@link Setting} with its name, default,
 * checks and help text. The component that uses a setting reads it from the {@link Configuration}.
 */
package io.quorate.engine.settings;
