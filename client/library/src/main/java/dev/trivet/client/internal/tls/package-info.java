/**
 * A client's certificates. {@link dev.trivet.client.internal.tls.ReloadingContext} lets them change
 * while the client runs.
 */
@NullMarked
package dev.trivet.client.internal.tls;

import org.jspecify.annotations.NullMarked;
