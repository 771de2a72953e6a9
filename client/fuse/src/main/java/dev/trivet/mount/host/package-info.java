/** What the machine allows a mount to do. */
@NullMarked
package dev.trivet.mount.host;

import org.jspecify.annotations.NullMarked;
