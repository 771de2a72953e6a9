package dev.trivet.layout;

import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.state.layout.Layout;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One step towards three voters that are active and in different domains. A successor is promoted
 * before its predecessor is demoted, in two changes, because a journal's holders may be only one
 * voter behind.
 */
public record VoterChange(Kind kind, String name) {
  public static final int VOTERS = 3;

  /** What happens to the named member. */
  public enum Kind {
    PROMOTE,
    DEMOTE,
    TRANSFER_LEADERSHIP
  }

  /** Null if the voters are as good as they can be now. */
  public static @Nullable VoterChange next(Layout layout, List<MemberView> views, String leader) {
    // An upload from before the layout counts voters instead of holders.
    if (layout.partitions().stream().anyMatch(partition -> partition.minEpoch() == 0)) {
      return null;
    }
    List<MemberView> wanted = wanted(layout, views, leader);
    List<MemberView> voters = views.stream().filter(MemberView::isVoter).toList();
    if (voters.size() <= VOTERS) {
      return first(Kind.PROMOTE, wanted.stream().filter(view -> !view.isVoter()));
    }
    VoterChange demotion =
        first(
            Kind.DEMOTE,
            voters.stream()
                .filter(view -> !wanted.contains(view) && !view.name().equals(leader))
                .sorted(Comparator.comparing(MemberView::isReachable)));
    return demotion != null
        ? demotion
        : first(
            Kind.TRANSFER_LEADERSHIP,
            wanted.stream().filter(view -> view.isVoter() && view.isReachable()));
  }

  private static List<MemberView> wanted(Layout layout, List<MemberView> views, String leader) {
    Map<String, Integer> ranks =
        layout.members().stream().collect(Collectors.toMap(LayoutMember::getName, Shares::rank));
    List<MemberView> candidates =
        views.stream()
            .filter(
                view -> view.isVoter() || (view.isReachable() && ranks.containsKey(view.name())))
            .sorted(
                Comparator.<MemberView>comparingInt(view -> ranks.getOrDefault(view.name(), 0))
                    .thenComparing(view -> !view.isVoter())
                    .thenComparing(view -> !view.name().equals(leader))
                    .thenComparingLong(
                        view -> view.report() == null ? 1 : -view.report().appliedIndex()))
            .toList();
    Domains domains = new Domains(layout);
    Map<String, MemberView> bestOfDomain = new LinkedHashMap<>();
    candidates.forEach(view -> bestOfDomain.putIfAbsent(domains.of(view.name()), view));
    return Stream.concat(bestOfDomain.values().stream(), candidates.stream())
        .distinct()
        .limit(VOTERS)
        .toList();
  }

  private static @Nullable VoterChange first(Kind kind, Stream<MemberView> views) {
    return views.findFirst().map(view -> new VoterChange(kind, view.name())).orElse(null);
  }
}
