/**
 * The program's entry point: the command line with {@code serve} added. This is where the server
 * and the client meet.
 */
@NullMarked
package dev.trivet.launch;

import org.jspecify.annotations.NullMarked;
