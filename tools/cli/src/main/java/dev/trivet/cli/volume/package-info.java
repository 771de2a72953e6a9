/** Commands that manage and mount volumes, and the one that runs the Docker volume driver. */
@NullMarked
package dev.trivet.cli.volume;

import org.jspecify.annotations.NullMarked;
