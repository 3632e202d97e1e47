/** Test support for plugins of every kind. */
package io.quorate.spi.plugin.tck;
