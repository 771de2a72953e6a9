/**
 * Decides how the layout and the voters change (docs/adr/0008). Start at {@link
 * dev.trivet.layout.Coordinator}. Nothing here uses a thread, a clock or the network: the leader
 * supplies its observations and proposes the results. A wrong or outdated decision can waste work,
 * but apply keeps it from losing data.
 */
@NullMarked
package dev.trivet.layout;

import org.jspecify.annotations.NullMarked;
