/** The commands below {@code trivet webhook}. */
@NullMarked
package dev.trivet.cli.webhooks;

import org.jspecify.annotations.NullMarked;
