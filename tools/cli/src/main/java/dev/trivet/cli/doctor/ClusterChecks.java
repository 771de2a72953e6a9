package dev.trivet.cli.doctor;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.proto.log.VolumeRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Checks of the cluster as a whole: peer ports, feature level, layout, owners and the trash. */
final class ClusterChecks {
  private static final int MAX_NAMES = 5;

  private ClusterChecks() {}

  /** Only what needs attention is reported. */
  static List<Check> of(ClusterStatusResponse status, TrivetClient client) {
    List<Check> checks = new ArrayList<>(ofStatus(status));
    if (status.getLeader().isEmpty()) {
      return checks;
    }
    try {
      checkOwners(client, checks);
      checkTrash(client.volumes().trash(), checks);
    } catch (TrivetException e) {
      checks.add(Check.warn("storage", String.valueOf(e.getMessage()), e.code().nextStep()));
    }
    return checks;
  }

  static List<Check> ofStatus(ClusterStatusResponse status) {
    List<Check> checks = new ArrayList<>();
    List<MemberStatus> members = status.getMembersList();
    List<String> open =
        members.stream()
            .filter(MemberStatus::getIsPeerPortOpen)
            .map(MemberStatus::getName)
            .toList();
    if (!open.isEmpty()) {
      checks.add(
          Check.fail(
              "peer ports",
              "open beyond loopback without authentication on "
                  + some(open)
                  + ": anyone who reaches them has full access",
              "start every node with --secret, or with --peer-cert, --peer-key and --peer-ca"));
    }
    if (members.stream()
        .anyMatch(member -> member.getMaxFeatureLevel() > status.getFeatureLevel())) {
      checks.add(
          Check.warn(
              "feature level",
              "the cluster is at level "
                  + status.getFeatureLevel()
                  + ": the upgrade is not finalized, and its new features are off",
              ErrorCode.UPGRADE_NOT_FINALIZED.nextStep()));
    }
    LayoutStatus layout = status.getLayout();
    if (layout.getMovesLeft() > 0 && layout.getBlockedReason().isEmpty()) {
      checks.add(
          Check.ok(
              "layout",
              layout.getMovesLeft()
                  + " moves are left; 'trivet cluster status' shows the progress"));
    }
    for (MemberShare share : layout.getMembersList()) {
      if (share.getIsDrained()) {
        String name = share.getMember().getName();
        checks.add(
            Check.warn(
                "layout",
                name + " is drained, so its disk is unused",
                "run 'trivet cluster remove %s', or 'trivet cluster add --storage %s'"
                    .formatted(name, name)));
      }
    }
    return checks;
  }

  private static void checkOwners(TrivetClient client, List<Check> checks) {
    if (!client.access().isEnabled() || client.settings().get().getIsStorageOpen()) {
      return;
    }
    List<String> open =
        Stream.concat(
                client.volumes().list().stream()
                    .filter(volume -> volume.getOwner().isEmpty())
                    .map(volume -> "volume " + volume.getName()),
                client.blobs().buckets().stream()
                    .filter(bucket -> bucket.getOwner().isEmpty())
                    .map(bucket -> "bucket " + bucket.getName()))
            .toList();
    if (!open.isEmpty()) {
      checks.add(
          Check.warn(
              "owners",
              "no owner, so open to users from before 0.7.0 and closed to newer ones: "
                  + some(open),
              "run 'trivet volume update NAME --owner USER' or 'trivet blob chown BUCKET USER'"));
    }
  }

  private static void checkTrash(List<VolumeRecord> trash, List<Check> checks) {
    if (!trash.isEmpty()) {
      long bytes = trash.stream().mapToLong(VolumeRecord::getUsedBytes).sum();
      checks.add(
          Check.ok(
              "trash",
              "holds "
                  + bytes
                  + " bytes in "
                  + some(trash.stream().map(VolumeRecord::getName).toList())
                  + "; 'trivet volume purge --all' frees them"));
    }
  }

  private static String some(List<String> names) {
    String first = String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMES)));
    return names.size() > MAX_NAMES
        ? first + " and " + (names.size() - MAX_NAMES) + " more"
        : first;
  }
}
