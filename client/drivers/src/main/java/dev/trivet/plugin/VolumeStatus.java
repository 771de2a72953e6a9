package dev.trivet.plugin;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import dev.trivet.client.Durabilities;
import dev.trivet.client.internal.input.SharingModes;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.DriverMountOptions;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The fields under {@code Status} in {@code docker volume inspect}, which {@code VolumeUsers} reads
 * too.
 */
public final class VolumeStatus {
  /**
   * When this server's working mount was made, in ISO 8601; empty if it has none. Absent while that
   * is unknown. A container that started earlier is on a dead mount.
   */
  public static final String MOUNTED_AT = "mounted_here_at";

  private static final String QUOTA = "quota_bytes";
  private static final String DURABILITY = "durability";
  private static final String SHARED = "shared";
  private static final String SHARING = "sharing";
  private static final String READ_ONLY = "ro";
  private static final String SUID = "suid";
  private static final String SPARES = "spares";

  private VolumeStatus() {}

  static Map<String, String> of(VolumeRecord volume) {
    List<String> holders =
        volume.getHoldersCount() > 0 ? MountStates.holders(volume) : List.of(volume.getMountedBy());
    return Map.ofEntries(
        Map.entry("used_bytes", Long.toString(volume.getUsedBytes())),
        Map.entry(QUOTA, Long.toString(volume.getQuotaBytes())),
        Map.entry("mounted", mounted(volume)),
        Map.entry("holders", String.join("; ", holders)),
        Map.entry(DURABILITY, Durabilities.nameOf(volume.getDurability())),
        Map.entry(SHARED, String.valueOf(volume.getShared())),
        Map.entry(SHARING, SharingModes.nameOf(volume.getSharing())),
        Map.entry(SPARES, String.valueOf(volume.getSpares())),
        Map.entry(READ_ONLY, String.valueOf(volume.getDriverMountOptions().getReadOnly())),
        Map.entry(SUID, String.valueOf(volume.getDriverMountOptions().getSuid())));
  }

  private static String mounted(VolumeRecord volume) {
    if (volume.getSessionId() == 0) {
      return "nowhere";
    }
    return MountStates.isAnyLapsed(volume) ? "lapsed" : "on a server";
  }

  /**
   * Why a volume does not have the options that a container asks for. Null if it has them, or if
   * the status does not show them.
   */
  public static @Nullable String conflict(
      String name, Map<String, String> options, Map<String, String> status) {
    if (!status.keySet().containsAll(List.of(QUOTA, DURABILITY, SHARED, READ_ONLY, SUID))) {
      return null;
    }
    Struct.Builder wanted = Struct.newBuilder();
    options.forEach(
        (key, value) -> wanted.putFields(key, Value.newBuilder().setStringValue(value).build()));
    try {
      VolumeRecord volume =
          VolumeRecord.newBuilder()
              .setName(name)
              .setQuotaBytes(Long.parseLong(status.getOrDefault(QUOTA, "0")))
              .setDurability(Durabilities.parse(status.getOrDefault(DURABILITY, "")))
              .setShared(Boolean.parseBoolean(status.get(SHARED)))
              // An older driver does not show the mode.
              .setSharing(SharingModes.parse(status.getOrDefault(SHARING, options.get(SHARING))))
              .setSpares(Boolean.parseBoolean(status.get(SPARES)))
              .setDriverMountOptions(
                  DriverMountOptions.newBuilder()
                      .setReadOnly(Boolean.parseBoolean(status.get(READ_ONLY)))
                      .setSuid(Boolean.parseBoolean(status.get(SUID))))
              .build();
      DriverOptions.of(wanted.build()).requireMatch(volume);
      return null;
    } catch (TrivetException e) {
      return e.getMessage();
    }
  }
}
