/** An application that embeds either a member, or a ZooKeeper server with Curator. */
@NullMarked
package io.quorate.benchmarks.coordination;

import org.jspecify.annotations.NullMarked;
