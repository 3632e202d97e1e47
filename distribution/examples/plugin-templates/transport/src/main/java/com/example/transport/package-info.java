/** A template for a transport plugin that sets a DSCP value on peer connections. */
package com.example.transport;
