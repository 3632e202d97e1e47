/**
 * Clocks, timers and event loops. A member gets all of them from {@link NodeRuntime}, so the
 * simulator can run it deterministically on one thread. Each {@link EventLoop} receives its input
 * through a {@link Mailbox}; its iterations never overlap.
 */
package io.quorate.engine.node.runtime;
