/**
 * {@code trivet bench apps}: DokuWiki, WordPress and Git, with their files on several mounts of one
 * file system.
 *
 * <p>Start with {@link dev.trivet.bench.apps.AppBench}. The programs are Debian's. Their servers
 * run in namespaces without a network, and are reached through Unix sockets. Only {@code CostMeter}
 * knows anything of Trivet: the names of its metrics.
 */
@NullMarked
package dev.trivet.bench.apps;

import org.jspecify.annotations.NullMarked;
