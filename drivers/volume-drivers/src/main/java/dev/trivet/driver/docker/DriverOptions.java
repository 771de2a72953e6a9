package dev.trivet.driver.docker;

import dev.trivet.client.ByteSize;
import dev.trivet.client.Durabilities;
import dev.trivet.client.internal.input.RootOptions;
import dev.trivet.client.internal.input.SharingModes;
import dev.trivet.client.volumes.SnapshotSchedules;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.files.RootDirectory;
import dev.trivet.proto.log.DriverMountOptions;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotSchedule;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options in {@code driver_opts} of a stack file, in {@code docker volume create --opt}, or in
 * the parameters of a StorageClass.
 *
 * @param quota in bytes; null if the option is not given
 * @param durability unspecified if the option is not given
 * @param shared null if the option is not given
 * @param mount null if no mount option is turned on
 * @param from the volume or snapshot to clone; empty for none
 * @param schedule null if the option is not given
 * @param root null if none of uid, gid and mode is given
 * @param sharing unspecified if the option is not given
 * @param spares null if the option is not given
 * @param backup null if the option is not given
 */
public record DriverOptions(
    @Nullable Long quota,
    Durability durability,
    @Nullable Boolean shared,
    @Nullable DriverMountOptions mount,
    String from,
    @Nullable SnapshotSchedule schedule,
    @Nullable RootDirectory root,
    Sharing sharing,
    @Nullable Boolean spares,
    @Nullable Boolean backup) {

  private static final String DURABILITY = "durability";
  private static final String FROM = "from";
  private static final String SNAPSHOTS = "snapshots";
  private static final String READ_ONLY = "ro";
  private static final String SHARED = "shared";
  private static final String SHARING = "sharing";
  private static final String SUID = "suid";
  private static final String SPARES = "spares";
  private static final String BACKUP = "backup";
  private static final String QUOTA = "quota";

  /** The name that other drivers use for the quota. */
  private static final String SIZE = "size";

  static final DriverOptions NONE = of(Map.of());

  /** The most that the volume's files may hold; 0 is no limit. */
  public long quotaBytes() {
    return quota == null ? 0 : quota;
  }

  /**
   * Reads the options.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if one is unknown or malformed
   */
  public static DriverOptions of(Map<String, String> options) {
    Long quota = null;
    Boolean shared = null;
    Boolean spares = null;
    Boolean backup = null;
    Sharing sharing = Sharing.SHARING_UNSPECIFIED;
    Durability durability = Durability.DURABILITY_UNSPECIFIED;
    String from = "";
    SnapshotSchedule schedule = null;

    DriverMountOptions.Builder mount = DriverMountOptions.newBuilder();
    for (Map.Entry<String, String> option : options.entrySet()) {
      String value = option.getValue();
      switch (option.getKey()) {
        case DURABILITY -> durability = Durabilities.parse(value);
        case SHARED -> shared = isOn(option);
        case SPARES -> spares = isOn(option);
        case BACKUP -> backup = isOn(option);
        case SHARING -> sharing = SharingModes.parse(value);
        case FROM -> from = source(value);
        case SNAPSHOTS -> schedule = SnapshotSchedules.parse(value);
        case READ_ONLY -> mount.setReadOnly(isOn(option));
        case SUID -> mount.setSuid(isOn(option));
        case "uid", "gid", "mode" -> {} // They are parsed together.
        case QUOTA, SIZE -> {
          long bytes = ByteSize.parse(value);
          if (quota != null && bytes != quota) {
            throw ErrorCode.INVALID_ARGUMENT.exception(
                "the options quota and size mean the same but have different values: give only one");
          }
          quota = bytes;
        }
        default ->
            throw ErrorCode.INVALID_ARGUMENT.exception(
                "unknown option '"
                    + option.getKey()
                    + "': the options are quota (or size), as 500m or 1g, durability, shared, sharing, spares, backup, from, snapshots, uid, gid, mode, ro and suid");
      }
    }
    return new DriverOptions(
        quota,
        durability,
        shared,
        mount.getReadOnly() || mount.getSuid() ? mount.build() : null,
        from,
        schedule,
        RootOptions.parse(options.get("uid"), options.get("gid"), options.get("mode")),
        sharing,
        spares,
        backup);
  }

  /** For a volume that is not shared, although its StorageClass names a mode for those that are. */
  public DriverOptions withoutSharingMode() {
    return new DriverOptions(
        quota,
        durability,
        shared,
        mount,
        from,
        schedule,
        root,
        Sharing.SHARING_UNSPECIFIED,
        spares,
        backup);
  }

  /** Whether the quota was given as a bare number that is too small to be meant as bytes. */
  boolean quotaLacksUnit(Map<String, String> given) {
    String text = given.getOrDefault(QUOTA, given.getOrDefault(SIZE, ""));
    return quotaBytes() > 0 && quotaBytes() < 1 << 20 && text.strip().matches("[0-9]+");
  }

  /** An unset variable in a stack file must not give an empty volume instead of a copy. */
  private static String source(String value) {
    if (value.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the option from is empty: it names the VOLUME or VOLUME@SNAPSHOT to clone");
    }
    return value.strip();
  }

  /** An option without a value, as in {@code --opt suid}, is on. */
  private static boolean isOn(Map.Entry<String, String> option) {
    String value = option.getValue();
    return switch (value.strip().toLowerCase(Locale.ROOT)) {
      case "", "true", "yes", "on", "1" -> true;
      case "false", "no", "off", "0" -> false;
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "the option " + option.getKey() + " must be true or false, got '" + value + "'");
    };
  }

  /**
   * Checks the options that were given against an existing volume.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_EXISTS if one differs
   */
  public void requireMatch(VolumeRecord volume) {
    String name = volume.getName();
    if (quotaBytes() != 0 && volume.getQuotaBytes() != quotaBytes()) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume %s exists with a quota of %d bytes, but %d was requested; see 'trivet volume update'"
              .formatted(name, volume.getQuotaBytes(), quotaBytes()));
    }
    String stored = Durabilities.nameOf(volume.getDurability());
    if (durability != Durability.DURABILITY_UNSPECIFIED
        && !stored.equals(Durabilities.nameOf(durability))) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume %s exists with durability %s; see 'trivet volume update'"
              .formatted(name, stored));
    }
    boolean hasMode = sharing != Sharing.SHARING_UNSPECIFIED;
    if ((shared != null || hasMode)
        && SharingModes.isShared(shared, sharing) != volume.getShared()) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume %s exists with shared=%s; see 'trivet volume update'"
              .formatted(name, volume.getShared()));
    }
    String mode = SharingModes.nameOf(volume.getSharing());
    if (hasMode && !mode.equals(SharingModes.nameOf(sharing))) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume %s exists with sharing=%s; see 'trivet volume update'".formatted(name, mode));
    }
    if (spares != null && spares != volume.getSpares()) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume %s exists with spares=%s; see 'trivet volume update'"
              .formatted(name, volume.getSpares()));
    }
    if (backup != null && backup == volume.getSkipsBackups()) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume %s exists with backup=%s; see 'trivet volume update'".formatted(name, !backup));
    }
    if (mount != null && !mount.equals(volume.getDriverMountOptions())) {
      throw ErrorCode.VOLUME_EXISTS.exception(
          "volume "
              + name
              + " exists with other values of the options ro and suid, which cannot be changed");
    }
  }

  /** Creates the volume unless it exists. */
  public CreateVolumeRequest toRequest(String name) {
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName(name)
            .setQuotaBytes(quotaBytes())
            .setDurability(durability)
            .setFrom(from)
            .setShared(SharingModes.isShared(shared, sharing))
            .setSharing(sharing)
            .setSpares(Boolean.TRUE.equals(spares))
            .setSkipsBackups(Boolean.FALSE.equals(backup))
            .setIfAbsent(true);
    if (schedule != null) {
      request.setSnapshotSchedule(schedule);
    }
    if (mount != null) {
      request.setDriverMountOptions(mount);
    }
    if (root != null) {
      request.setRoot(root);
    }
    return request.build();
  }
}
