/** The {@code oidc} authentication plugin, built on Nimbus JOSE+JWT. */
package io.quorate.plugin.oidc;
