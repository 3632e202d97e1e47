/**
 * Integration with the installation and its host: a distribution's default settings and systemd
 * readiness notification.
 */
package io.quorate.cli.system;
