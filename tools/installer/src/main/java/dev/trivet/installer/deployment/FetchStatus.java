package dev.trivet.installer.deployment;

import dev.trivet.client.internal.FetchProgress;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tells from the cluster's status whether any of some nodes is still fetching its extents. */
public final class FetchStatus {
  private final Map<Integer, FetchProgress> byNode = new HashMap<>();
  private boolean hasAdvanced;

  public FetchStatus(List<Integer> numbers) {
    numbers.forEach(number -> byNode.put(number, new FetchProgress()));
  }

  public void observe(ClusterStatusResponse status) {
    byNode.forEach((number, progress) ->
        Members.find(status, number)
            .filter(MemberStatus::getIsReachable)
            .map(MemberStatus::getMissingExtents)
            // A node that is still comparing its tables with its disk reports at least 1.
            .filter(missing -> missing > 1)
            .ifPresent(missing -> hasAdvanced |= progress.advances(missing)));
  }

  /** Whether a node has advanced since the last call. */
  public boolean takeProgress() {
    boolean result = hasAdvanced;
    hasAdvanced = false;
    return result;
  }
}
