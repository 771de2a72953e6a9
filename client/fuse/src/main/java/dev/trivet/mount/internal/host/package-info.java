/** What the machine allows a mount to do. This package is not part of the API. */
@NullMarked
package dev.trivet.mount.internal.host;

import org.jspecify.annotations.NullMarked;
