package dev.trivet.cli.volume;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.SnapshotSchedules;
import dev.trivet.client.volumes.VolumeSnapshots;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotList;
import dev.trivet.proto.volumes.SnapshotSchedule;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "snapshot",
    description = "Manage snapshots: read-only copies of a volume at one instant.")
final class VolumeSnapshotCommand {
  /** How long {@code ls} waits for the sizes of a large volume's snapshots. */
  private static final Duration SIZES_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration POLL = Duration.ofMillis(200);

  @Command(
      name = "create",
      description =
          "Take a snapshot of one or more volumes at the same instant, also while they are mounted.",
      footer = "Example: trivet volume snapshot create db db-wal before-upgrade")
  void create(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "VOLUME... NAME",
              hideParamSyntax = true,
              arity = "1..*",
              description = "The volumes, then the snapshot's name; or VOLUME@NAME.")
          List<String> arguments) {
    SnapshotArgument snapshot = SnapshotArgument.parse(arguments);
    TrivetClient client = connection.client();
    if (!arguments.getLast().contains("@") && isVolume(client, snapshot.name())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          snapshot.name()
              + " is a volume, so the snapshot's name may be missing; add one after the last volume, or write VOLUME@NAME");
    }
    List<VolumeSnapshot> taken =
        client.volumes().snapshots().create(snapshot.name(), snapshot.volumes());
    show(
        taken,
        output,
        () -> taken.forEach(each -> output.line("created snapshot " + fullName(each))));
  }

  private static boolean isVolume(TrivetClient client, String name) {
    try {
      var _ = client.volumes().get(name);
      return true;
    } catch (TrivetException e) {
      return switch (e.code()) {
        // A user who may not read a volume of that name cannot mean it.
        case VOLUME_NOT_FOUND, PERMISSION_DENIED, INVALID_ARGUMENT -> false;
        default -> throw e;
      };
    }
  }

  @Command(
      name = "ls",
      description = "List a volume's snapshots, oldest first, with the space that they hold.",
      footer = {
        "SIZE is that of a snapshot's files. FREES is what deleting only that snapshot would free.",
        "Example: trivet volume snapshot ls db"
      })
  void list(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "VOLUME", description = "The volume.") String volume)
      throws InterruptedException {
    VolumeSnapshots snapshots = connection.client().volumes().snapshots();
    if (output.isValue()) {
      snapshots.list(volume).forEach(each -> output.line(fullName(each)));
      return;
    }
    SnapshotList list = awaitSizes(snapshots, volume);
    output.show(() -> list, List::of, () -> printTable(list, output));
  }

  private static SnapshotList awaitSizes(VolumeSnapshots snapshots, String volume)
      throws InterruptedException {
    long began = System.nanoTime();
    SnapshotList list = snapshots.listWithSizes(volume);
    while (list.getIsMeasuring() && System.nanoTime() - began < SIZES_TIMEOUT.toNanos()) {
      Thread.sleep(POLL);
      list = snapshots.listWithSizes(volume);
    }
    return list;
  }

  @Command(
      name = "rm",
      description = "Delete snapshots for good. Their mounts and clones keep working.",
      footer = "Example: trivet volume snapshot rm db@before-upgrade")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "VOLUME@NAME...",
              hideParamSyntax = true,
              arity = "1..*",
              description =
                  "The snapshots; or a volume, then names. If one does not exist, none is deleted.")
          List<String> arguments) {
    List<SnapshotArgument> snapshots = SnapshotArgument.parseEach(arguments);
    List<String> names = snapshots.stream().map(SnapshotArgument::fullName).toList();
    TrivetClient client = connection.client();
    if (snapshots.size() > 1) {
      requireAll(client, snapshots);
    }
    for (SnapshotArgument snapshot : snapshots) {
      client.volumes().snapshots().delete(snapshot.volume(), snapshot.name());
      if (!output.isJson() && !output.isValue() && !snapshot.equals(snapshots.getLast())) {
        output.line("deleted snapshot " + snapshot.fullName());
      }
    }
    output.done("deleted snapshot " + names.getLast());
  }

  /** Also catches "VOLUME VOLUME NAME", which is the form of {@code create}. */
  private static void requireAll(TrivetClient client, List<SnapshotArgument> snapshots) {
    Set<String> missing = new LinkedHashSet<>();
    snapshots.forEach(snapshot -> missing.add(snapshot.fullName()));
    for (String volume : snapshots.stream().map(SnapshotArgument::volume).distinct().toList()) {
      client.volumes().snapshots().list(volume).forEach(each -> missing.remove(fullName(each)));
    }
    if (!missing.isEmpty()) {
      throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
          "no such snapshot: " + String.join(", ", missing) + "; nothing was deleted");
    }
  }

  @Command(
      name = "schedule",
      description =
          "Show or set how many hourly, daily, weekly and monthly snapshots the cluster keeps.",
      footer = "Example: trivet volume snapshot schedule db hourly=24,daily=7,weekly=4,monthly=12")
  void schedule(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "VOLUME", index = "0", description = "The volume.") String name,
      @Parameters(
              paramLabel = "SCHEDULE",
              index = "1..*",
              arity = "0..*",
              description =
                  "Replaces the schedule; a lower number deletes the oldest snapshots of that"
                      + " period. 'none' ends the schedule and keeps its snapshots.")
          @Nullable List<String> words) {
    SnapshotSchedule wanted =
        words == null ? null : SnapshotSchedules.parse(String.join(" ", words));
    TrivetClient client = connection.client();
    VolumeRecord volume = wanted == null ? client.volumes().get(name) : set(client, name, wanted);
    String text = SnapshotSchedules.format(volume.getSnapshotSchedule());
    output.show(
        volume::getSnapshotSchedule,
        () -> List.of(text),
        () -> output.line("snapshot schedule of volume " + name + ": " + text));
  }

  private static VolumeRecord set(TrivetClient client, String name, SnapshotSchedule schedule) {
    return client
        .volumes()
        .update(UpdateVolume.newBuilder().setName(name).setSnapshotSchedule(schedule).build());
  }

  static void show(List<VolumeSnapshot> snapshots, Output output, Runnable table) {
    output.show(
        () -> SnapshotList.newBuilder().addAllSnapshots(snapshots),
        () -> snapshots.stream().map(VolumeSnapshotCommand::fullName).toList(),
        table);
  }

  static String fullName(VolumeSnapshot snapshot) {
    return snapshot.getVolume() + "@" + snapshot.getName();
  }

  private static void printTable(SnapshotList list, Output output) {
    Table table = new Table("SNAPSHOT", "CREATED", "SIZE", "FILES", "KIND", "FREES");
    for (VolumeSnapshot snapshot : list.getSnapshotsList()) {
      table.row(
          fullName(snapshot),
          Output.time(snapshot.getCreatedMillis()),
          ByteSize.format(snapshot.getUsedBytes()),
          snapshot.getInodeCount(),
          switch (snapshot.getPeriod()) {
            case SNAPSHOT_PERIOD_MANUAL -> "manual";
            case SNAPSHOT_PERIOD_HOURLY -> "hourly";
            case SNAPSHOT_PERIOD_DAILY -> "daily";
            case SNAPSHOT_PERIOD_WEEKLY -> "weekly";
            case SNAPSHOT_PERIOD_MONTHLY -> "monthly";
            case UNRECOGNIZED -> "scheduled";
          },
          snapshot.hasExclusiveBytes() ? ByteSize.format(snapshot.getExclusiveBytes()) : "-");
    }
    table.print(output);
    if (list.getIsMeasuring()) {
      output.hint("The sizes are still being measured; run the command again later.");
    } else if (list.hasTotalBytes() && list.getSnapshotsCount() > 0) {
      output.hint(
          "Deleting all of them would free "
              + ByteSize.format(list.getTotalBytes())
              + " in each copy.");
    }
  }
}
