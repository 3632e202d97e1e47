/** The {@code fips} cryptography plugin. */
package io.quorate.plugin.fips;
