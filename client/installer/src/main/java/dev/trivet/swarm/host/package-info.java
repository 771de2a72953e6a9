/** The script that inspects a server before an installation, and the parser of its output. */
@NullMarked
package dev.trivet.swarm.host;

import org.jspecify.annotations.NullMarked;
