/** Checks the options of a backup or standby service, and builds its command line. */
@NullMarked
package dev.trivet.cli.internal.services;

import org.jspecify.annotations.NullMarked;
