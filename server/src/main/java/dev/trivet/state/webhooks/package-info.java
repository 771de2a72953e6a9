/**
 * The replicated part of webhooks: their settings, what their receivers were told, and the queues
 * of bucket events. Start with {@code WebhookRows}. An event enters its queue in the same atomic
 * write as the change that it describes. This package never sees a URL and sends nothing.
 */
@NullMarked
package dev.trivet.state.webhooks;

import org.jspecify.annotations.NullMarked;
