/** Assembles the extension listener from Helidon's components and the service plugins (ADR 34). */
package io.quorate.engine.service.host;
