package dev.trivet.cli.admin;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Each member's share of the extents, and the progress of moves, for people. */
final class LayoutTable {
  private static final int PARTITIONS = 256;

  private LayoutTable() {}

  static void print(ClusterStatusResponse status, Output output) {
    Map<String, String> available = new HashMap<>();
    for (MemberStatus member : status.getMembersList()) {
      if (member.getIsReachable()) {
        available.put(member.getName(), ByteSize.format(member.getDiskAvailableBytes()));
      }
    }
    Table table = new Table("STORAGE", "ZONE", "STATE", "SHARE", "TARGET", "HOLDS", "AVAILABLE");
    for (MemberShare share : status.getLayout().getMembersList()) {
      LayoutMember member = share.getMember();
      table.row(
          member.getName(),
          member.getZone().isEmpty() ? "-" : member.getZone(),
          state(share),
          percent(share.getPartitions()),
          percent(share.getTargetPartitions()),
          ByteSize.format(share.getHeldBytes()),
          available.getOrDefault(member.getName(), "-"));
    }
    table.print(output);
    output.line(
        "data: %s in three copies, room for %s more"
            .formatted(
                ByteSize.format(status.getLayout().getDataBytes()),
                ByteSize.format(status.getSpace().getAvailableBytes())));
    output.line(progress(status.getLayout()));
    List<MemberShare> shares = status.getLayout().getMembersList();
    if (shares.stream().anyMatch(MemberShare::hasIsLossHealable)) {
      output.line(healing(shares));
    }
  }

  private static String healing(List<MemberShare> shares) {
    List<String> names =
        shares.stream()
            .filter(share -> share.getPartitions() > 0 && !share.getIsLossHealable())
            .map(share -> share.getMember().getName())
            .toList();
    return names.isEmpty()
        ? "healing: possible after the loss of any one member"
        : "healing: NOT possible after the loss of "
            + String.join(" or ", names)
            + "; that needs more room, members or zones";
  }

  static String progress(LayoutStatus layout) {
    String text =
        layout.getMovesLeft() == 0
            ? "moves: none"
            : "moves: %d of %d done, %s left"
                .formatted(
                    layout.getMovesDone(),
                    layout.getMovesDone() + layout.getMovesLeft(),
                    ByteSize.format(layout.getBytesLeft()));
    if (!layout.getBlockedReason().isEmpty()) {
      return text + "; BLOCKED: " + layout.getBlockedReason();
    }
    return layout.getSecondsLeft() == 0 ? text : text + ", about " + time(layout.getSecondsLeft());
  }

  private static String state(MemberShare share) {
    if (share.getMember().getIsDraining()) {
      return share.getIsDrained() ? "drained" : "draining";
    }
    if (share.getMember().getIsAway()) {
      return "AWAY";
    }
    if (share.getMember().getIsFull()) {
      return "full";
    }
    return share.getIncomingPartitions() > 0 ? "filling" : "active";
  }

  /** Rounds up, so that only an empty member shows 0. */
  private static String percent(int partitions) {
    return Math.ceilDiv(100 * partitions, PARTITIONS) + "%";
  }

  static String time(long seconds) {
    if (seconds < 120) {
      return seconds + " s";
    }
    long minutes = Math.ceilDiv(seconds, 60);
    return minutes < 120 ? minutes + " min" : minutes / 60 + " h " + minutes % 60 + " min";
  }
}
