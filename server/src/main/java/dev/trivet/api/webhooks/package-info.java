/**
 * Calls the URLs that root has set: with alerts, heartbeats and bucket events. Start with {@code
 * WebhookDispatcher}, which gives each webhook a thread, so that a slow receiver delays neither a
 * request nor another webhook.
 *
 * <p>A URL's path, query and credentials are secrets. They are stored encrypted, and appear in no
 * response, error or log line. Neither does the body of a receiver's response.
 */
@NullMarked
package dev.trivet.api.webhooks;

import org.jspecify.annotations.NullMarked;
