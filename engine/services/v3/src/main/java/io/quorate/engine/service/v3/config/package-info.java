/** The settings that the server passes to the v3 services. */
package io.quorate.engine.service.v3.config;
