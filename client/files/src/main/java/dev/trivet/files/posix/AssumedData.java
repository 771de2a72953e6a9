package dev.trivet.files.posix;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import java.util.Collections;
import java.util.Set;

/**
 * Keeps a search for holes consistent when only some of its calls know the holes. If SEEK_DATA has
 * assumed data at an offset, the SEEK_HOLE that follows must not find a hole there: a program may
 * take the empty range for the end of the file. Thread-safe.
 */
public final class AssumedData {
  /** Only a search that is between its two calls needs an entry. */
  private static final int MAX_POSITIONS = 256;

  /** Where a call of lseek starts. */
  public record Position(long inode, long handle, long offset) {}

  @GuardedBy("this") private final Set<Position> assumed = Collections.newSetFromMap(new BoundedMap<>(MAX_POSITIONS));

  /** Called for each SEEK_DATA and SEEK_HOLE. Returns whether its response may report holes. */
  public synchronized boolean mayReportHoles(
      Position start, boolean wantsHole, boolean knowsHoles) {
    boolean wasAssumed = assumed.remove(start);
    if (wantsHole) {
      return knowsHoles && !wasAssumed;
    }
    if (!knowsHoles) {
      assumed.add(start);
    }
    return knowsHoles;
  }
}
