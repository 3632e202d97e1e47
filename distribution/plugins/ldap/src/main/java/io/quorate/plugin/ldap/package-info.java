/** The {@code ldap} authentication plugin, built on the UnboundID LDAP SDK. */
package io.quorate.plugin.ldap;
