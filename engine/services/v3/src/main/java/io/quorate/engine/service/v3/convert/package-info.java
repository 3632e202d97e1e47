/**
 * Stateless conversions between protobuf messages and the commands, results and errors of the state
 * machine.
 */
package io.quorate.engine.service.v3.convert;
