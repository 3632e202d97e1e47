/** Commands that enable authentication and manage users and roles. */
package io.quorate.etcdctl.command.auth;
