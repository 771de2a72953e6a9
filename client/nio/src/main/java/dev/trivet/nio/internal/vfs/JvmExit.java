package dev.trivet.nio.internal.vfs;

/**
 * Detects that the JVM runs its shutdown hooks. It may halt at any moment from then on. A flag that
 * a hook sets would be late, because hooks start in no particular order.
 */
final class JvmExit {
  private static final Thread NEVER_ADDED =
      new Thread(null, () -> {}, "trivet-exit-probe", 0, false);

  private JvmExit() {}

  static boolean hasBegun() {
    try {
      Runtime.getRuntime().removeShutdownHook(NEVER_ADDED);
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }
}
