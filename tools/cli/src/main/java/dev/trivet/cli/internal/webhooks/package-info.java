/** The commands below {@code trivet webhook}. */
@NullMarked
package dev.trivet.cli.internal.webhooks;

import org.jspecify.annotations.NullMarked;
