package dev.trivet.nio.internal.vfs;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a program uses a volume.
 *
 * @param holder shown to operators
 * @param timeout of each call
 * @param inUseWait how long to wait for another mount to release the volume
 * @param uid of new files; null for that of their directory, as with {@code gid}
 * @param reopens whether a new session follows one that has ended
 */
public record VolumeSettings(
    String holder,
    Duration timeout,
    Duration inUseWait,
    @Nullable Integer uid,
    @Nullable Integer gid,
    int umask,
    boolean reopens) {}
