/** One benchmark per command. Each measures one server for one round, in new processes. */
package io.quorate.benchmarks.scenario;
