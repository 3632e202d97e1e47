/** The {@code /v2/members}, {@code /v2/machines} and {@code /v2/stats} endpoints. */
package io.quorate.engine.service.v2.cluster;
