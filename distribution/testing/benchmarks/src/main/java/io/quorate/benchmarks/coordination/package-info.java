/** Compares an embedded member with an embedded ZooKeeper server and Curator. */
@NullMarked
package io.quorate.benchmarks.coordination;

import org.jspecify.annotations.NullMarked;
