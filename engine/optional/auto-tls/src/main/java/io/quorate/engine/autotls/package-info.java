/** Generates self-signed certificates with Bouncy Castle. */
package io.quorate.engine.autotls;
