/** One benchmark per command. Each measures one server for one round, in new processes. */
@NullMarked
package io.quorate.benchmarks.scenario;

import org.jspecify.annotations.NullMarked;
