package dev.trivet.nio.internal.vfs;

import org.jspecify.annotations.NullMarked;

/** Ends a volume's session at a known point, without committing anything. */
@NullMarked
public final class TestSessions {
  private TestSessions() {}

  /** The cluster frees the volume at once. */
  public static void end(Volume volume) {
    volume.session().core.session().close();
  }

  /** Needs no cluster, where the session lapses. */
  public static void fence(Volume volume) {
    volume.session().core.session().fence();
  }
}
