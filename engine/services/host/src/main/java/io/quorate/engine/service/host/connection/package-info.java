/** Bounds the memory and the lifetime of Helidon's HTTP/1.1 and HTTP/2 connections. */
package io.quorate.engine.service.host.connection;
