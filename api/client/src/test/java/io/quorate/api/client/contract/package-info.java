/**
 * Tests of the client against a real member. This module runs them against etcd, and {@code
 * engine/server} runs them against Quorate, through a socket and in-process.
 */
package io.quorate.api.client.contract;
