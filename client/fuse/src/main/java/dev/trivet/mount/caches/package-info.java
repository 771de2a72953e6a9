/**
 * What the kernel may remember beyond names and pages: the attributes that come with a name ({@link
 * dev.trivet.mount.caches.EntryAttributes}), and the listings of directories ({@link
 * dev.trivet.mount.caches.KernelListings}).
 *
 * <p>Both get each change of another mount after the file system's cache. Neither blocks the feed:
 * if the kernel has not dropped something yet, the acknowledgement of the change waits instead.
 *
 * <p>An exclusive mount lets the kernel cache for a day ({@link
 * dev.trivet.mount.caches.CacheTimes}), which {@link dev.trivet.mount.caches.ExclusiveCache} makes
 * safe.
 */
@NullMarked
package dev.trivet.mount.caches;

import org.jspecify.annotations.NullMarked;
