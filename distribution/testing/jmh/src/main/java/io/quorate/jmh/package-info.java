/**
 * JMH microbenchmarks that use only public APIs. Benchmarks of package-private code are in the
 * package that they measure.
 */
package io.quorate.jmh;
