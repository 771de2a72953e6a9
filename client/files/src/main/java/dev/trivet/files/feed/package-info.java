/**
 * The requests by which the mounts of a shared volume learn of each other: {@link
 * dev.trivet.files.feed.ChangeFollower} reads the volume's numbered changes, and {@link
 * dev.trivet.files.feed.MountUpdater} reports this mount's state. On an exclusive volume they stay
 * idle. The package knows nothing of caches or files.
 */
@NullMarked
package dev.trivet.files.feed;

import org.jspecify.annotations.NullMarked;
