/** The calls behind the commands for webhooks and bucket events. Not API. */
@NullMarked
package dev.trivet.client.internal.webhooks;

import org.jspecify.annotations.NullMarked;
