/** Helpers that the tests of all modules share. */
package io.quorate.testing;
