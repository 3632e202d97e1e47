/** The extension listener's part of the member's memory budget. */
package io.quorate.engine.service.host.memory;
