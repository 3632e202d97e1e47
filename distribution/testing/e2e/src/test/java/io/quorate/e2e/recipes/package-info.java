/**
 * The documented recipes for directories, identity providers and object stores, against the real
 * servers. The commands and settings are read from the pages.
 */
package io.quorate.e2e.recipes;
