/** Commands for the key-value store. */
@NullMarked
package dev.trivet.cli.kv;

import org.jspecify.annotations.NullMarked;
