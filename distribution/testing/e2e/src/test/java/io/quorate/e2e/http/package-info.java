/**
 * Tests of the client port's HTTP surface: HTTP/2 conformance and flow control, the JSON gateway,
 * WebSockets, metrics and the web console. The documentation site is tested here too, because it
 * needs the same browser.
 */
package io.quorate.e2e.http;
