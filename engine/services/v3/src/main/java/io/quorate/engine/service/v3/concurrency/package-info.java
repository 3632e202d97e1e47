/** The Lock and Election services, both built on {@link LockQueue}, a FIFO queue of leased keys. */
package io.quorate.engine.service.v3.concurrency;
