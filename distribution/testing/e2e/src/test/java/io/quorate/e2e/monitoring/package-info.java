/** Tests of the shipped alerting rules and dashboard, and of the runbooks that they link to. */
package io.quorate.e2e.monitoring;
