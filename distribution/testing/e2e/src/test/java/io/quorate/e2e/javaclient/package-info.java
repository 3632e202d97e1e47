/** Tests of Quorate's Java client against real members of Quorate and etcd. */
package io.quorate.e2e.javaclient;
