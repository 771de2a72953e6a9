/**
 * The command line. {@code Cli} lists the commands, which are in subpackages by topic. It uses the
 * client library and is independent of the server.
 */
@NullMarked
package dev.trivet.cli;

import org.jspecify.annotations.NullMarked;
