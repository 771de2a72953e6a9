package dev.trivet.api.health;

import static dev.trivet.api.health.Findings.critical;
import static dev.trivet.api.health.Findings.join;
import static dev.trivet.api.health.Findings.warning;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.console.Verdict.Level;
import dev.trivet.proto.layout.MemberShare;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Answers "is my data safe, and can I lose a server now?" from a cluster's status. The console, the
 * commands and the metrics all show this answer. It calls the data safe only if there is no
 * finding.
 */
public final class ClusterVerdict {
  /** Members report at slightly different times, so under load their indexes always differ. */
  private static final long MAX_LAG_ENTRIES = 1000;

  /** The alarms that any member has raised. */
  public record Alarms(boolean isOutOfSpace, boolean isCorrupt) {}

  private final ClusterStatusResponse status;
  private final List<MemberStatus> voters;

  /** The names that hold or receive a partition. Empty without a layout. */
  private final Set<String> holders = new LinkedHashSet<>();

  private final int majority;
  private final long newestIndex;
  private final long lostExtents;

  private ClusterVerdict(ClusterStatusResponse status) {
    this.status = status;
    voters = status.getMembersList().stream().filter(m -> m.getRole().equals("VOTER")).toList();
    for (MemberShare share : status.getLayout().getMembersList()) {
      if (share.getPartitions() + share.getIncomingPartitions() > 0) {
        holders.add(share.getMember().getName());
      }
    }
    majority = voters.size() / 2 + 1;
    newestIndex = voters.stream().mapToLong(MemberStatus::getAppliedIndex).max().orElse(0);
    lostExtents = status.getMembersList().stream().mapToLong(this::lostExtents).max().orElse(0);
  }

  public static Verdict of(ClusterStatusResponse status, Alarms alarms) {
    return of(status, alarms, List.of());
  }

  /**
   * Also reports blocked journals.
   *
   * @param blockedVolumes those whose journal cannot be closed; an empty name hides which one it is
   */
  public static Verdict of(
      ClusterStatusResponse status, Alarms alarms, List<String> blockedVolumes) {
    return of(status, alarms, blockedVolumes, List.of());
  }

  /** Also reports findings that do not follow from the status. */
  public static Verdict of(
      ClusterStatusResponse status,
      Alarms alarms,
      List<String> blockedVolumes,
      List<Finding> others) {
    return new ClusterVerdict(status).decide(alarms, blockedVolumes, others);
  }

  private Verdict decide(Alarms alarms, List<String> blockedVolumes, List<Finding> others) {
    Optional<Finding> outage = outage();
    if (outage.isPresent()) {
      // Nothing else is added: the login page shows this verdict to every visitor.
      return verdict(outage.get().getText(), List.of(outage.get())).setHasQuorum(false).build();
    }
    List<Finding> unready =
        Stream.concat(voters.stream().map(this::problem), holders.stream().map(this::holderProblem))
            .flatMap(Optional::stream)
            .distinct()
            .toList();
    List<Finding> findings = new ArrayList<>(damage(alarms));
    blockedVolumes.stream().distinct().map(Findings::ofBlockedJournal).forEach(findings::add);
    unreachableCopies(unready).ifPresent(findings::add);
    findings.addAll(unready);
    tooFewVoters().ifPresent(findings::add);
    findings.addAll(NodeFindings.of(status.getMembersList(), status.getClockMillis()));
    findings.addAll(others);
    findings.addAll(DutyFindings.of(status.getMembersList()));
    Findings.ofMoves(status.getLayout()).ifPresent(findings::add);
    findings.addAll(Findings.ofSpace(status, alarms.isOutOfSpace()));
    findings.addAll(
        StandbyFindings.isStandby(status)
            ? StandbyFindings.of(status.getStandby(), status.getClockMillis())
            : BackupFindings.of(status.getBackup(), status.getClockMillis()));
    status.getMembersList().forEach(member -> joining(member).ifPresent(findings::add));
    Findings.ofKeyHistory(status).ifPresent(findings::add);
    // A backup that is missing, old or failed matters more than where the others are.
    findings.sort(
        Comparator.comparing(Finding::getLevel)
            .reversed()
            .thenComparing(finding -> finding.getKind() == Kind.BACKUP_LOCAL));
    return verdict(summary(findings, unready), findings).setHasQuorum(true).build();
  }

  private String summary(List<Finding> findings, List<Finding> unready) {
    if (StandbyFindings.isStandby(status)) {
      return findings.isEmpty()
          ? "This standby holds a recent backup, and can be promoted"
          : findings.getFirst().getText();
    }
    int spare = spareServers();
    String servers = spare == 1 ? "any one server" : "any " + spare + " servers";
    if (findings.isEmpty()) {
      return "Your data is safe, and you can lose " + servers + " now";
    }
    Finding first = findings.getFirst();
    if (first.getLevel() == Level.CRITICAL || first.getKind() == Kind.TOO_FEW_VOTERS) {
      return first.getText();
    }
    if (spare >= 1 && findings.stream().anyMatch(ServiceFindings::isAboutServices)) {
      // The data would outlast a server, but an application might not.
      return first.getText();
    }
    return spare >= 1
        ? first.getText() + ", but you can lose " + servers + " now"
        : "Your data is available, but you cannot lose a server now: " + texts(unready);
  }

  /** How many servers may fail while the voters, and each partition's holders, keep a majority. */
  private int spareServers() {
    int spareVoters = names(voters, voter -> problem(voter).isEmpty()).size() - majority;
    if (!status.hasLayout()) {
      return spareVoters;
    }
    return Math.min(
        spareVoters, holders.stream().allMatch(name -> holderProblem(name).isEmpty()) ? 1 : 0);
  }

  private Optional<Finding> outage() {
    List<String> unreachable = names(voters, member -> !member.getIsReachable());
    if (voters.size() - unreachable.size() < majority) {
      return Optional.of(
          critical(
              Kind.NO_QUORUM,
              "There is no quorum: %s cannot reach %s, so reads, writes and logins fail"
                  .formatted(status.getAnsweringMember(), join(unreachable)),
              ("start the missing nodes; the cluster resumes when %d of %d are connected. If they"
                      + " are running, this node is partitioned: ask another one")
                  .formatted(majority, voters.size())));
    }
    if (status.getLeader().isEmpty()) {
      return Optional.of(
          critical(
              Kind.NO_LEADER,
              "There is no leader, so reads, writes and logins fail until one is elected",
              "if this lasts longer than a few seconds, check the Raft ports and the logs"));
    }
    return Optional.empty();
  }

  /** A member that lags may be looking for extents that the others have deleted since. */
  private long lostExtents(MemberStatus member) {
    boolean isCurrent = member.getIsLeader() || member.getAppliedIndex() >= newestIndex;
    return Math.max(isCurrent ? member.getLostExtents() : 0, member.getScrubLostExtents());
  }

  private List<Finding> damage(Alarms alarms) {
    List<Finding> findings = new ArrayList<>();
    if (lostExtents > 0) {
      findings.add(
          critical(
              Kind.DATA_LOST,
              "Data is lost: some files or blobs have no intact copy on any node",
              "list them with 'trivet scrub start --wait', restore or delete them, and scrub again"));
    }
    List<String> inconsistent = names(status.getMembersList(), m -> m.getScrubProblems() > 0);
    if (!inconsistent.isEmpty()) {
      findings.add(
          critical(
              Kind.METADATA_DAMAGED,
              "The last scrub found damaged metadata on " + join(inconsistent),
              "see 'trivet scrub status'; if only one node is affected, replace its data"));
    }
    if (alarms.isCorrupt()) {
      findings.add(
          critical(
              Kind.CORRUPT_ALARM,
              "Your data may be damaged: a node has raised the CORRUPT alarm",
              "check it with 'trivet scrub start --wait', then run 'etcdctl alarm disarm'"));
    }
    return findings;
  }

  private Optional<Finding> unreachableCopies(List<Finding> unready) {
    boolean isShort =
        status.hasLayout()
            ? status.getLayout().getHolderSetsList().stream()
                .anyMatch(set -> isShortOfCopies(set.getHoldersList()))
            : isShortOfCopies(names(voters, _ -> true));
    if (!isShort) {
      return Optional.empty();
    }
    return Optional.of(
        critical(
            Kind.COPIES_UNREACHABLE,
            "Some data may have fewer than two reachable copies: " + texts(unready),
            "do not stop another node or empty a data directory"));
  }

  /** Whether the members that should hold the same extents may lack a majority of the copies. */
  private boolean isShortOfCopies(List<String> names) {
    int needed = names.size() / 2 + 1;
    List<MemberStatus> reachable =
        names.stream()
            .flatMap(name -> member(name).stream())
            .filter(MemberStatus::getIsReachable)
            .toList();
    return reachable.size() < needed
        || (reachable.size() < names.size()
            && reachable.stream().anyMatch(this::isCopying)
            && names(reachable, member -> problem(member).isEmpty()).size() < needed);
  }

  /** Leaves out a node of the same name that is waiting to join. */
  private Optional<MemberStatus> member(String name) {
    return status.getMembersList().stream()
        .filter(member -> member.getName().equals(name) && !member.getRole().equals("WAITING"))
        .findFirst();
  }

  private Optional<Finding> holderProblem(String name) {
    Optional<MemberStatus> member = member(name);
    return member.isPresent()
        ? problem(member.get())
        : Optional.of(
            warning(
                Kind.MEMBER_DOWN,
                "the copies of the former member " + name + " are not rebuilt yet",
                "follow the moves with 'trivet cluster status'"));
  }

  /** Why a member could not take over now; empty if it could. */
  private Optional<Finding> problem(MemberStatus member) {
    return unnamedProblem(member).map(finding -> Findings.about(member.getName(), finding));
  }

  private Optional<Finding> unnamedProblem(MemberStatus member) {
    String name = member.getName();
    if (!member.getIsReachable()) {
      boolean isUnused = status.hasLayout() && !holders.contains(name) && !voters.contains(member);
      String otherwise =
          isUnused
              ? "run 'trivet cluster remove " + name + "': it holds no data and no vote"
              : "check its network";
      boolean isBackEmpty =
          status.getMembersList().stream()
              .anyMatch(other -> other.getName().equals(name) && other.getRole().equals("WAITING"));
      return Optional.of(
          warning(
              Kind.MEMBER_DOWN,
              name + " is unreachable",
              isBackEmpty
                  ? "it is back without its data, so run 'trivet cluster add " + name + "'"
                  : "start " + name + ", or " + otherwise));
    }
    if (member.getSnapshotShortfallBytes() > 0) {
      return Optional.of(
          warning(
              Kind.MEMBER_BEHIND,
              name + " has no room for the copy of the store that it needs to catch up",
              "free at least %d MiB on its disk, or enlarge the disk"
                  .formatted(Math.ceilDiv(member.getSnapshotShortfallBytes(), 1 << 20))));
    }
    boolean isLagging = newestIndex - member.getAppliedIndex() > MAX_LAG_ENTRIES;
    if (isLagging || isCopying(member)) {
      return Optional.of(
          warning(
              Kind.MEMBER_BEHIND,
              name + (isLagging ? " is catching up" : " is still copying data"),
              "wait for 'trivet cluster status --wait-healthy 600' before you stop a node"));
    }
    return Optional.empty();
  }

  /** Lost extents stay missing, and waiting does not help. */
  private boolean isCopying(MemberStatus member) {
    return member.getMissingExtents() > lostExtents;
  }

  private Optional<Finding> tooFewVoters() {
    // A standby is itself a copy, and is often one server.
    if (voters.size() > majority || StandbyFindings.isStandby(status)) {
      return Optional.empty();
    }
    return Optional.of(
        warning(
            Kind.TOO_FEW_VOTERS,
            voters.size() == 1
                ? "Your data has only one copy, so you cannot lose this server"
                : "Your data has two copies, but the cluster stops if you lose either server",
            "add nodes with 'trivet cluster add NAME' until there are three"));
  }

  private Optional<Finding> joining(MemberStatus member) {
    return switch (member.getRole()) {
      case "LEARNER" -> holders.contains(member.getName()) ? Optional.empty() : problem(member);
      case "WAITING" ->
          Optional.of(
              warning(
                  Kind.MEMBER_WAITING,
                  member.getName() + " is waiting to join",
                  "run 'trivet cluster add "
                      + member.getName()
                      + (isFurtherServer(member) ? " --storage'" : "'")));
      default -> Optional.empty();
    };
  }

  private boolean isFurtherServer(MemberStatus waiting) {
    return voters.size() == 3 && member(waiting.getName()).isEmpty();
  }

  private static List<String> names(List<MemberStatus> members, Predicate<MemberStatus> filter) {
    return members.stream().filter(filter).map(MemberStatus::getName).toList();
  }

  private static String texts(List<Finding> findings) {
    return join(findings.stream().map(Finding::getText).toList());
  }

  private static Verdict.Builder verdict(String summary, List<Finding> findings) {
    Set<String> details = new LinkedHashSet<>();
    for (Finding finding : findings) {
      String advice = Findings.capitalized(finding.getNextStep()) + ".";
      details.add(summary.contains(finding.getText()) ? advice : finding.getText() + ". " + advice);
    }
    return Verdict.newBuilder()
        .setLevel(findings.isEmpty() ? Level.OK : findings.getFirst().getLevel())
        .setSummary(summary + ".")
        .addAllDetails(details)
        .addAllFindings(findings);
  }
}
