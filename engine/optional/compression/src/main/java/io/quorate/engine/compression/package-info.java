/** Adds the LZ4 library, which continuous backups need. */
package io.quorate.engine.compression;
