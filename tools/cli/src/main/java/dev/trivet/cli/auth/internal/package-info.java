/** Password input, shared with the commands that run on a node. Not API. */
@NullMarked
package dev.trivet.cli.auth.internal;

import org.jspecify.annotations.NullMarked;
