/** Commands that inspect, change and back up a cluster. */
@NullMarked
package dev.trivet.cli.admin;

import org.jspecify.annotations.NullMarked;
