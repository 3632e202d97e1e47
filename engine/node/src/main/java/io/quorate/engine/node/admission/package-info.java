/**
 * Admission control: plugins accept or reject the writes of clients before they are proposed (ADR
 * 33).
 */
package io.quorate.engine.node.admission;
