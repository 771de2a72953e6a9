/**
 * HTTP over Unix sockets and pipes, which the JDK's client does not support. Uses no library,
 * because the keeper runs with this module's jar alone.
 */
@NullMarked
package dev.trivet.plugin.http;

import org.jspecify.annotations.NullMarked;
