package dev.trivet.api.admin;

import dev.trivet.peer.Member;
import java.util.List;
import java.util.Set;

/** What a membership change means for one extent, given who holds it. */
sealed interface CopyRule {
  /** The effect of a change on an extent. */
  enum Effect {
    SAFE,
    /** Fewer copies than required, but at least one. */
    SHORT,
    /** No remaining member that responds has a copy. */
    LOST
  }

  /**
   * Evaluates one extent.
   *
   * @param holders the members that responded and hold it
   * @param silent the members that did not respond; they may or may not hold it
   */
  Effect effect(Set<Member> holders, Set<Member> silent);

  /** The voters after the change. */
  List<Member> voters();

  /** Says that some extents are {@link Effect#SHORT}; {@code extents} reads like "3 extents". */
  String describeShort(String extents);

  /** Says that some extents are {@link Effect#LOST}. */
  String describeLost(String extents);

  /**
   * A member is removed or replaced. Every extent that it may hold must be on a majority of the
   * remaining voters, as after an upload.
   *
   * @param isDiskLost a node with a new data directory runs at its address. The change then removes
   *     no copy, so one copy elsewhere is enough.
   */
  record Departure(Member leaving, List<Member> voters, boolean isDiskLost) implements CopyRule {
    @Override
    public Effect effect(Set<Member> holders, Set<Member> silent) {
      boolean isHeld = holders.contains(leaving);
      if (!isHeld && !silent.contains(leaving)) {
        return Effect.SAFE;
      }
      if (holders.stream().allMatch(leaving::equals)) {
        return Effect.LOST;
      }
      boolean isOnMajority = voters.stream().filter(holders::contains).count() >= majority();
      return isOnMajority || (isDiskLost && !isHeld) ? Effect.SAFE : Effect.SHORT;
    }

    @Override
    public String describeShort(String extents) {
      return "without %s, fewer than %d of the %d remaining voters hold %s"
          .formatted(leaving.name(), majority(), voters.size(), extents);
    }

    @Override
    public String describeLost(String extents) {
      return "without %s, no member that responds holds %s: the blobs and files stored there are lost"
          .formatted(leaving.name(), extents);
    }

    private int majority() {
      return voters.size() / 2 + 1;
    }
  }

  /**
   * A departure from a cluster with a layout, where two copies on any remaining members are enough.
   */
  record SpreadDeparture(Departure departure) implements CopyRule {
    @Override
    public Effect effect(Set<Member> holders, Set<Member> silent) {
      long remaining = holders.stream().filter(each -> !each.equals(departure.leaving())).count();
      return remaining >= 2 ? Effect.SAFE : departure.effect(holders, silent);
    }

    @Override
    public List<Member> voters() {
      return departure.voters();
    }

    @Override
    public String describeShort(String extents) {
      return "without %s, only one member holds %s".formatted(departure.leaving().name(), extents);
    }

    @Override
    public String describeLost(String extents) {
      return departure.describeLost(extents);
    }
  }

  /**
   * A learner becomes a voter. It must hold every extent, except those that no member can give it
   * because all have responded and none has a copy.
   */
  record Promotion(Member learner, List<Member> voters) implements CopyRule {
    @Override
    public Effect effect(Set<Member> holders, Set<Member> silent) {
      if (holders.isEmpty()) {
        return silent.isEmpty() ? Effect.SAFE : Effect.LOST;
      }
      return holders.contains(learner) ? Effect.SAFE : Effect.SHORT;
    }

    @Override
    public String describeShort(String extents) {
      return "%s has yet to fetch %s".formatted(learner.name(), extents);
    }

    @Override
    public String describeLost(String extents) {
      return "%s lacks %s that no member that responds holds".formatted(learner.name(), extents);
    }
  }
}
