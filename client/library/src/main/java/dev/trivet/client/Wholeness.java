package dev.trivet.client;

import dev.trivet.proto.api.ClusterStatusResponse;
import java.util.List;

/** {@link ClusterHealth} under the name that it has in the documented API of 0.6.0 too. */
public final class Wholeness {
  private Wholeness() {}

  /** Same as {@link ClusterHealth#problems}. */
  public static List<String> lacks(ClusterStatusResponse status, long sinceIndex) {
    return ClusterHealth.problems(status, sinceIndex);
  }
}
