package dev.trivet.api.health;

import dev.trivet.extents.io.Inodes;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.console.Verdict.Level;
import dev.trivet.proto.layout.LayoutStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The verdict's findings about disk space, moves and journals. The thresholds are those of the
 * alerts {@code TrivetDiskFull} and {@code TrivetDiskLow}.
 */
final class Findings {
  /** A write that does not fit is rejected and removed, so a full disk keeps a few bytes. */
  private static final long FULL_BYTES = 64L << 20;

  private static final int LOW_DISK_PARTS = 10;
  private static final long LARGE_HISTORY_REVISIONS = 1_000_000;
  private static final long LARGE_HISTORY_BYTES = 1L << 30;

  private static final String FREE_SPACE =
      "delete data or snapshots, empty the trash with 'trivet volume purge --all', enlarge the disks, or add a server";

  private Findings() {}

  static List<Finding> ofSpace(ClusterStatusResponse status, boolean hasAlarm) {
    // With a layout, new data avoids a full member as long as three others have room.
    boolean hasSpaceElsewhere =
        status.hasLayout() && status.getSpace().getAvailableBytes() >= FULL_BYTES;
    List<String> full = new ArrayList<>();
    List<String> low = new ArrayList<>();
    for (MemberStatus member : status.getMembersList()) {
      if (member.getDiskTotalBytes() == 0) {
        continue;
      }
      if (member.getDiskAvailableBytes() < FULL_BYTES) {
        (hasSpaceElsewhere ? low : full).add(member.getName());
      } else if (member.getDiskAvailableBytes() < member.getDiskTotalBytes() / LOW_DISK_PARTS) {
        low.add(member.getName());
      }
    }
    List<Finding> findings = new ArrayList<>();
    String text = "The cluster is out of space and rejects writes: ";
    if (!full.isEmpty()) {
      findings.add(critical(Kind.NO_SPACE, text + "the " + disksAre(full) + " full", FREE_SPACE));
    } else if (hasAlarm) {
      findings.add(ofSpaceAlarm(status, text));
    }
    if (!low.isEmpty()) {
      findings.add(warning(Kind.DISK_LOW, "The " + disksAre(low) + " nearly full", FREE_SPACE));
    }
    for (MemberStatus member : status.getMembersList()) {
      if (member.getDiskFreeInodes() < member.getDiskTotalInodes() / LOW_DISK_PARTS
          || new Inodes(member.getDiskTotalInodes(), member.getDiskFreeInodes()).areScarce()) {
        findings.add(
            warning(
                Kind.DISK_LOW,
                "The disk of " + member.getName() + " is running out of inodes",
                "check it with 'df -i', then delete files or enlarge the file system"));
      }
    }
    return findings;
  }

  private static Finding ofSpaceAlarm(ClusterStatusResponse status, String prefix) {
    List<MemberStatus> members =
        status.getMembersList().stream().filter(MemberStatus::getHasSpaceAlarm).toList();
    String names =
        members.isEmpty() ? "a node" : join(members.stream().map(MemberStatus::getName).toList());
    boolean areDown =
        !members.isEmpty() && members.stream().noneMatch(MemberStatus::getIsReachable);
    return critical(
        Kind.NO_SPACE,
        prefix + names + (members.size() > 1 ? " have" : " has") + " raised the NOSPACE alarm",
        areDown
            ? "start "
                + names
                + " with more free space, or run 'etcdctl alarm disarm' to write meanwhile"
            : "delete keys and run 'trivet compact REVISION', or raise the nodes' --quota");
  }

  private static String disksAre(List<String> members) {
    return (members.size() == 1 ? "disk of %s is" : "disks of %s are").formatted(join(members));
  }

  static Optional<Finding> ofMoves(LayoutStatus layout) {
    return layout.getBlockedReason().isEmpty()
        ? Optional.empty()
        : Optional.of(
            warning(
                Kind.MOVES_BLOCKED,
                "Data cannot move (" + layout.getBlockedReason() + ")",
                "start the members that are down, delete data, or add a server with 'trivet cluster add --storage NAME'"));
  }

  /** Only the leader's setting has an effect. */
  static Optional<Finding> ofKeyHistory(ClusterStatusResponse status) {
    return status.getMembersList().stream()
        .filter(member -> member.getIsLeader() && !member.getHasAutoCompaction())
        .filter(leader ->
            leader.getKeyHistoryRevisions() >= LARGE_HISTORY_REVISIONS
                || leader.getKeyHistoryBytes() >= LARGE_HISTORY_BYTES)
        .findFirst()
        .map(leader ->
            warning(
                Kind.KEY_HISTORY_LARGE,
                "The key history has grown to %d revisions and about %d MiB"
                    .formatted(leader.getKeyHistoryRevisions(), leader.getKeyHistoryBytes() >> 20),
                "start every node with --auto-compaction-retention 24h, or run 'trivet compact REVISION'"));
  }

  static String age(Duration age) {
    if (age.toHours() < 2) {
      return age.toMinutes() < 2 ? age.toSeconds() + " seconds" : age.toMinutes() + " minutes";
    }
    return age.toDays() < 2 ? age.toHours() + " hours" : age.toDays() + " days";
  }

  static Finding ofBlockedJournal(String volume) {
    return critical(
        Kind.JOURNAL_BLOCKED,
        "The journal of %s cannot be closed, which blocks that volume, moves, backups and membership changes"
            .formatted(volume.isEmpty() ? "a volume" : "volume " + volume),
        ("start every node that still has its data, and raise the volume's quota if it is full;"
                + " if that does not help, run 'trivet %s' as root")
            .formatted(volume.isEmpty() ? "doctor" : "volume close-journal " + volume));
  }

  static Finding about(String subject, Finding finding) {
    return finding.toBuilder().setSubject(subject).build();
  }

  static Finding critical(Kind kind, String text, String nextStep) {
    return finding(Level.CRITICAL, kind, text, nextStep);
  }

  static Finding warning(Kind kind, String text, String nextStep) {
    return finding(Level.WARNING, kind, text, nextStep);
  }

  private static Finding finding(Level level, Kind kind, String text, String nextStep) {
    return Finding.newBuilder()
        .setLevel(level)
        .setKind(kind)
        .setText(text)
        .setNextStep(nextStep)
        .build();
  }

  static String capitalized(String text) {
    return Character.toUpperCase(text.charAt(0)) + text.substring(1);
  }

  static String join(List<String> items) {
    return items.size() <= 1
        ? String.join("", items)
        : String.join(", ", items.subList(0, items.size() - 1)) + " and " + items.getLast();
  }
}
