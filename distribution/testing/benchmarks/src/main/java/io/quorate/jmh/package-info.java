/** JMH microbenchmarks of the hot paths. They run on the class path. */
package io.quorate.jmh;
