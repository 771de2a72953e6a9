package dev.trivet.driver.docker;

import dev.trivet.client.internal.input.SharingModes;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.DriverMountOptions;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.StackOptions;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotSchedule;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Works out what the options of a container's mount change in an existing volume. Docker passes
 * options to the driver only for a new one.
 *
 * <p>The volume records the options that each stack gave it last. Only an option that differs from
 * that record is applied, so a deployment does not undo {@code trivet volume update}. An option
 * that was removed returns to its default.
 */
final class OptionChanges {

  private OptionChanges() {}

  /** False if the mount only uses a volume by its name, as with {@code external: true}. */
  static boolean definesVolume(MountSpec mount) {
    return mount.isVolume()
        && !mount.driver().isEmpty()
        && !(stackOf(mount).isEmpty() && mount.driverOptions().isEmpty());
  }

  /**
   * The update for a container that starts; empty if its options are the recorded ones.
   *
   * @throws TrivetException if an option is invalid, the volume cannot take its new value, or it is
   *     another stack's
   */
  static Optional<UpdateVolume> forNewContainer(VolumeRecord volume, MountSpec mount) {
    Optional<Map<String, String>> recorded = recorded(volume, mount);
    if (recorded.filter(mount.driverOptions()::equals).isPresent()) {
      return Optional.empty();
    }
    StackClaims.requireOwn(volume, stackOf(mount));
    DriverOptions wanted = DriverOptions.of(mount.driverOptions());
    DriverOptions before = recorded.flatMap(OptionChanges::parse).orElse(DriverOptions.NONE);
    if (recorded.isPresent()) {
      requireSameOrigin(volume, before, wanted);
    }
    if (!Objects.equals(before.mount(), wanted.mount())
        && !volume
            .getDriverMountOptions()
            .equals(
                Objects.requireNonNullElse(
                    wanted.mount(), DriverMountOptions.getDefaultInstance()))) {
      throw unchangeable(volume, "ro and suid", "restore their values, or use a clone");
    }
    return Optional.of(changes(volume, before, wanted).setStackOptions(record(mount)).build());
  }

  /**
   * The update for a container that ran before the driver did. Its options may be outdated, or may
   * have been overruled, so they only become the first record, and add a missing schedule.
   */
  static Optional<UpdateVolume> forOldContainer(VolumeRecord volume, MountSpec mount) {
    if (recorded(volume, mount).isPresent()) {
      return Optional.empty();
    }
    UpdateVolume.Builder update =
        UpdateVolume.newBuilder().setName(volume.getName()).setStackOptions(record(mount));
    SnapshotSchedule schedule = parse(mount.driverOptions()).orElse(DriverOptions.NONE).schedule();
    if (schedule != null && !volume.hasSnapshotSchedule()) {
      update.setSnapshotSchedule(schedule);
    }
    return Optional.of(update.build());
  }

  /** Whether an update changes more than the record of the options. */
  static boolean changesSettings(UpdateVolume update) {
    return !update.toBuilder()
        .clearName()
        .clearStackOptions()
        .build()
        .equals(UpdateVolume.getDefaultInstance());
  }

  private static UpdateVolume.Builder changes(
      VolumeRecord volume, DriverOptions before, DriverOptions wanted) {
    UpdateVolume.Builder update = UpdateVolume.newBuilder().setName(volume.getName());
    changed(before.quota(), wanted.quota(), 0L, volume.getQuotaBytes())
        .ifPresent(update::setQuotaBytes);
    changed(
            durabilityOf(before),
            durabilityOf(wanted),
            Durability.DURABILITY_FSYNC,
            volume.getDurability())
        .ifPresent(update::setDurability);
    changed(isShared(before), isShared(wanted), false, volume.getShared())
        .ifPresent(update::setShared);
    changed(
            modeOf(before),
            modeOf(wanted),
            Sharing.SHARING_STRICT,
            volume.getSharing() == Sharing.SHARING_DELEGATED
                ? Sharing.SHARING_DELEGATED
                : Sharing.SHARING_STRICT)
        .ifPresent(update::setSharing);
    changed(before.spares(), wanted.spares(), false, volume.getSpares())
        .ifPresent(update::setSpares);
    changed(before.backup(), wanted.backup(), true, !volume.getSkipsBackups())
        .ifPresent(isBackedUp -> update.setSkipsBackups(!isBackedUp));
    changed(
            before.schedule(),
            wanted.schedule(),
            SnapshotSchedule.getDefaultInstance(),
            volume.getSnapshotSchedule())
        .ifPresent(update::setSnapshotSchedule);
    return update;
  }

  /** The value that the volume is to get. Null stands for an option that is not given. */
  private static <T> Optional<T> changed(
      @Nullable T before, @Nullable T wanted, T byDefault, T current) {
    T value = wanted == null ? byDefault : wanted;
    return Objects.equals(before, wanted) || value.equals(current)
        ? Optional.empty()
        : Optional.of(value);
  }

  private static @Nullable Durability durabilityOf(DriverOptions options) {
    return options.durability() == Durability.DURABILITY_UNSPECIFIED ? null : options.durability();
  }

  private static @Nullable Sharing modeOf(DriverOptions options) {
    return options.sharing() == Sharing.SHARING_UNSPECIFIED ? null : options.sharing();
  }

  private static @Nullable Boolean isShared(DriverOptions options) {
    if (options.shared() == null && modeOf(options) == null) {
      return null;
    }
    return SharingModes.isShared(options.shared(), options.sharing());
  }

  private static void requireSameOrigin(
      VolumeRecord volume, DriverOptions before, DriverOptions wanted) {
    if (!wanted.from().isEmpty() && !wanted.from().equals(before.from())) {
      throw unchangeable(
          volume,
          "from",
          "remove the option, or the volume with 'trivet volume rm %s'"
              .formatted(volume.getName()));
    }
    if (wanted.root() != null && !wanted.root().equals(before.root())) {
      throw unchangeable(
          volume, "uid, gid and mode", "remove them, and use chown or chmod in a container");
    }
  }

  private static TrivetException unchangeable(VolumeRecord volume, String names, String remedy) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "volume %s exists, so %s cannot be changed: %s".formatted(volume.getName(), names, remedy));
  }

  /** An earlier version let a container run with invalid options. */
  private static Optional<DriverOptions> parse(Map<String, String> options) {
    try {
      return Optional.of(DriverOptions.of(options));
    } catch (TrivetException _) {
      return Optional.empty();
    }
  }

  private static String stackOf(MountSpec mount) {
    return mount.volumeLabels().getOrDefault(StackClaims.STACK_LABEL, "");
  }

  private static Optional<Map<String, String>> recorded(VolumeRecord volume, MountSpec mount) {
    return volume.getStackOptionsList().stream()
        .filter(options -> options.getStack().equals(stackOf(mount)))
        .findFirst()
        .map(options ->
            options.getOptionsList().stream()
                .collect(
                    Collectors.toMap(
                        StackOptions.Option::getName,
                        StackOptions.Option::getValue,
                        (first, _) -> first)));
  }

  private static StackOptions record(MountSpec mount) {
    StackOptions.Builder record = StackOptions.newBuilder().setStack(stackOf(mount));
    new TreeMap<>(mount.driverOptions())
        .forEach((name, value) -> record.addOptionsBuilder().setName(name).setValue(value));
    return record.build();
  }
}
