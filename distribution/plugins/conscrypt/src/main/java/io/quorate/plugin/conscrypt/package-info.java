/** The {@code conscrypt} cryptography plugin. */
package io.quorate.plugin.conscrypt;
