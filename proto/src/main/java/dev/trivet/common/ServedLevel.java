package dev.trivet.common;

import dev.trivet.errors.ErrorCode;

/**
 * The feature level that nodes, mounts and tools rely on. Only the replay of stored data knows the
 * levels below it.
 */
public final class ServedLevel {
  /** The level of version 0.6. A node raises its cluster to it before it serves. */
  public static final int LOWEST = 9;

  private ServedLevel() {}

  /** Whether this version works with a cluster at a level, or with a build that ends there. */
  public static boolean isReachedBy(int featureLevel) {
    return featureLevel >= LOWEST;
  }

  /**
   * Checks the level that a client has found at its connection.
   *
   * @throws dev.trivet.errors.TrivetException UPGRADE_NOT_FINALIZED if it is too low
   */
  public static void require(int featureLevel) {
    if (!isReachedBy(featureLevel)) {
      throw ErrorCode.UPGRADE_NOT_FINALIZED.exception(
          "the cluster is at feature level %d, and this version needs level %d, which is that of 0.6.0"
              .formatted(featureLevel, LOWEST));
    }
  }
}
