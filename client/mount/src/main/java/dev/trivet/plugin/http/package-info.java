/** HTTP over Unix sockets, which the JDK's client does not support. Uses no library. */
@NullMarked
package dev.trivet.plugin.http;

import org.jspecify.annotations.NullMarked;
