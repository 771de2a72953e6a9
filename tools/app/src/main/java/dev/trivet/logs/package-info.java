/**
 * The log backend: one event per line on standard error, as text or JSON. {@code LogLine} defines
 * the fields, and {@code LogProvider} registers with SLF4J. Only the program selects it; programs
 * that use the library keep their own backend.
 */
@NullMarked
package dev.trivet.logs;

import org.jspecify.annotations.NullMarked;
