/**
 * JUnit Jupiter support: {@link EmbeddedExtension} injects embedded servers and clusters as test
 * parameters.
 */
package io.quorate.embedded.junit;
