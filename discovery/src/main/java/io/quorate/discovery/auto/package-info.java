/** The {@code auto} discovery plugin, which selects automatic membership. */
package io.quorate.discovery.auto;
