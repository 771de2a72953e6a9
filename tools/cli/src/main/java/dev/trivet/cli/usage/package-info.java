/** Commands that show what fills a cluster and what keeps it busy. */
@NullMarked
package dev.trivet.cli.usage;

import org.jspecify.annotations.NullMarked;
