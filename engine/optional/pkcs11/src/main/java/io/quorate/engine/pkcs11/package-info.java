/**
 * Private keys in PKCS #11 tokens. {@code Pkcs11Key} is an opaque key, {@code Pkcs11Provider} lets
 * TLS implementations sign with it, and {@code Pkcs11Module} calls the token's library.
 *
 * <p>SunPKCS11 is not used. It cannot select a token by label or find a key without a certificate
 * object, and it calls the library on the caller's thread, so a token that hangs would block the
 * carriers of all virtual threads.
 */
package io.quorate.engine.pkcs11;
