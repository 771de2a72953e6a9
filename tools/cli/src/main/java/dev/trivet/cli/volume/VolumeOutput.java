package dev.trivet.cli.volume;

import dev.trivet.cli.output.ClaimColumn;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.Durabilities;
import dev.trivet.client.internal.input.SharingModes;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.client.volumes.SnapshotSchedules;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.TrashSummary;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Instant;
import java.util.List;

/** Prints volumes and the trash for the {@code volume} commands. */
final class VolumeOutput {
  private VolumeOutput() {}

  static void print(VolumeRecord volume, Output output) {
    output.result(
        volume,
        volume.getName(),
        "volume "
            + volume.getName()
            + ", quota "
            + quota(volume)
            + (volume.getShared() ? ", shared" : "")
            + (volume.getShared() && volume.getSharing() == Sharing.SHARING_DELEGATED
                ? ", delegated"
                : "")
            + (volume.getSpares() ? ", with spares" : "")
            + (volume.getOwner().isEmpty() ? "" : ", owner " + volume.getOwner()));
  }

  static void printTable(List<VolumeRecord> volumes, Output output) {
    Table table =
        new Table(
            "VOLUME", "SIZE", "QUOTA", "FILES", "MOUNTED", "CREATED", "OWNER", "DEAD", "HOST");
    for (VolumeRecord volume : volumes) {
      table.row(
          volume.getName(),
          ByteSize.format(volume.getUsedBytes()),
          Table.limit(volume.getQuotaBytes()),
          volume.getInodeCount(),
          mounted(volume),
          Instant.ofEpochMilli(volume.getCreatedMillis()),
          owner(volume),
          ByteSize.format(volume.getDeadBytes()),
          host(volume));
    }
    ClaimColumn.addTo(table, volumes.stream().map(VolumeRecord::getClaim).toList());
    table.print(output);
  }

  static void printTrash(List<VolumeRecord> volumes, Output output) {
    Table table = new Table("VOLUME", "ID", "SIZE", "REMOVED", "EXPIRES", "OWNER");
    for (VolumeRecord volume : volumes) {
      table.row(
          volume.getName(),
          volume.getId(),
          ByteSize.format(volume.getUsedBytes()),
          Instant.ofEpochMilli(volume.getRemovedMillis()),
          Instant.ofEpochMilli(volume.getPurgeMillis()),
          owner(volume));
    }
    ClaimColumn.addTo(table, volumes.stream().map(VolumeRecord::getClaim).toList());
    table.print(output);
  }

  static void printDetails(VolumeRecord volume, Output output) {
    output.line("name:     " + volume.getName());
    output.line("size:     " + volume.getUsedBytes() + " bytes");
    output.line("quota:    " + quota(volume) + (volume.getQuotaBytes() == 0 ? "" : " bytes"));
    output.line(
        "held:     %d bytes in each copy: %d live, %d in snapshots, %d dead and waiting to be freed"
            .formatted(
                volume.getUsedBytes() + volume.getSnapshotBytes() + volume.getDeadBytes(),
                volume.getUsedBytes(),
                volume.getSnapshotBytes(),
                volume.getDeadBytes()));
    output.line("files:    " + volume.getInodeCount());
    List<String> holders = printable(MountStates.holders(volume));
    output.line("mounted:  " + (holders.isEmpty() ? mounted(volume) : holders.getFirst()));
    holders.stream().skip(1).forEach(holder -> output.line("          " + holder));
    output.line("shared:   " + (volume.getShared() ? "yes" : "no"));
    if (volume.getShared()) {
      output.line("sharing:  " + SharingModes.nameOf(volume.getSharing()));
    }
    if (volume.getSkipsBackups()) {
      output.line("backup:   no");
    }
    if (volume.getSpares()) {
      output.line("spares:   yes");
    }
    output.line("created:  " + Instant.ofEpochMilli(volume.getCreatedMillis()));
    output.line("owner:    " + owner(volume));
    output.line("durable:  at " + Durabilities.nameOf(volume.getDurability()));
    output.line(
        "snapshots: %d, schedule %s"
            .formatted(
                volume.getSnapshots().getCount(),
                SnapshotSchedules.format(volume.getSnapshotSchedule())));
    if (volume.hasSnapshotLimit()) {
      int limit = volume.getSnapshotLimit();
      output.line("snapshot limit: " + (limit == 0 ? "none" : limit + " times the quota"));
    }
    if (volume.hasMappedConflict()) {
      output.line(
          "conflict: two mounts wrote the mapped file with inode %s at %s"
              .formatted(
                  Long.toUnsignedString(volume.getMappedConflict().getInode()),
                  Instant.ofEpochMilli(volume.getMappedConflict().getReportedMillis())));
    }
    if (volume.hasClaim()) {
      output.line("claim:    " + ClaimColumn.text(volume.getClaim()));
    }
    if (!volume.getClonedFrom().isEmpty()) {
      output.line("clone of: " + volume.getClonedFrom());
    }
  }

  static void printPurged(TrashSummary purged, Output output) {
    output.result(purged, Long.toString(purged.getVolumeCount()), "purged " + describe(purged));
  }

  static String describe(TrashSummary trash) {
    long count = trash.getVolumeCount();
    return count
        + (count == 1 ? " volume with " : " volumes with ")
        + trash.getSizeBytes()
        + " bytes";
  }

  private static String mounted(VolumeRecord volume) {
    if (volume.getSessionId() == 0) {
      return "no";
    }
    return MountStates.isAnyLapsed(volume) ? "lapsed" : "yes";
  }

  /** Trivet's mounts describe themselves as "HOST, details". */
  private static String host(VolumeRecord volume) {
    List<String> hosts =
        printable(volume.getHoldersList()).stream().map(holder -> holder.split(",", 2)[0]).toList();
    return hosts.isEmpty() ? "-" : String.join(",", hosts);
  }

  /** Another user may have chosen the text, so it must not control the terminal. */
  private static List<String> printable(List<String> holders) {
    return holders.stream()
        .filter(holder -> !holder.isEmpty())
        .map(holder -> holder.replaceAll("\\p{Cc}", "?"))
        .toList();
  }

  private static String owner(VolumeRecord volume) {
    return volume.getOwner().isEmpty() ? "-" : volume.getOwner();
  }

  private static String quota(VolumeRecord volume) {
    return volume.getQuotaBytes() == 0 ? "none" : Long.toString(volume.getQuotaBytes());
  }
}
