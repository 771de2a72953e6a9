package dev.trivet.layout;

import dev.trivet.errors.ErrorCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One observation of a Raft member.
 *
 * @param report null if it did not respond
 */
public record MemberView(String name, long id, boolean isVoter, @Nullable Report report) {
  /**
   * What a member says about itself.
   *
   * @param capacityBytes its disk, less the reserve
   * @param availableBytes what extents may still use of that
   * @param oldestUploadEpoch no upload that it receives now or later has a lower epoch
   * @param moveError the name of the error for which its incoming moves are stalled, or empty
   */
  public record Report(
      long capacityBytes,
      long availableBytes,
      long oldestUploadEpoch,
      long appliedIndex,
      String moveError) {

    boolean isStalledForSpace() {
      return moveError.equals(ErrorCode.NO_SPACE.name());
    }
  }

  public boolean isReachable() {
    return report != null;
  }

  static @Nullable MemberView named(String name, List<MemberView> views) {
    return views.stream().filter(view -> view.name.equals(name)).findAny().orElse(null);
  }
}
