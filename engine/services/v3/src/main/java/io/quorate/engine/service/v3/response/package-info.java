/** Responses that are encoded while they are sent, so that their size does not matter. */
package io.quorate.engine.service.v3.response;
