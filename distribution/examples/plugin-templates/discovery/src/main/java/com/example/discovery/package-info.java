/**
 * A template for a discovery plugin, in which the initial members find each other through a shared
 * directory.
 */
package com.example.discovery;
