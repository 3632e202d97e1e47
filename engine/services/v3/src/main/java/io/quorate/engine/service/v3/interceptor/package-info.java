/**
 * The interceptors shared by all services: metrics, slow-request logging, precondition checks,
 * authentication, audit logging and rate limits.
 */
package io.quorate.engine.service.v3.interceptor;
