/** Spring Boot's auto-configuration of a client, and Spring Integration's locks on top of it. */
package io.quorate.spring;
