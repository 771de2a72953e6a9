package dev.trivet.driver.csi.services;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.trivet.driver.docker.DriverCore;
import dev.trivet.driver.docker.DriverOptions;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.kernel.BindMounts;
import dev.trivet.proto.csi.CapacityRange;
import dev.trivet.proto.csi.VolumeCapability;
import dev.trivet.proto.csi.VolumeCapability.AccessMode.Mode;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Checks and converts the fields of requests. Methods throw INVALID_ARGUMENT. */
final class Arguments {
  /** Of the parameters that are meant for the standard sidecars, or added by them. */
  private static final String RESERVED_PREFIX = "csi.storage.k8s.io/";

  private static final int MAX_TEXT_CHARS = 4096;

  /** Accepted because StorageClasses often have them. They change nothing. */
  private static final Set<String> IGNORED_OPTIONS =
      Set.of("", "defaults", "rw", "noatime", "nodiratime", "relatime");

  private Arguments() {}

  static String required(String field, String value) {
    if (value.isEmpty() || value.length() > MAX_TEXT_CHARS) {
      throw invalid(
          field + " must have 1 to " + MAX_TEXT_CHARS + " characters, got " + value.length());
    }
    return value;
  }

  static boolean isAbsolutePath(String value) {
    return value.startsWith("/")
        && value.indexOf(0) < 0
        && Path.of(value).normalize().getParent() != null;
  }

  static Path path(String field, String value) {
    if (!isAbsolutePath(required(field, value))) {
      throw invalid(field + " must be an absolute path below the root, got '" + value + "'");
    }
    return Path.of(value).normalize();
  }

  /** Throws VOLUME_NOT_FOUND for an id that no volume can have. */
  static String volumeId(String field, String value) {
    if (!DriverCore.isVolumeName(required(field, value))) {
      throw ErrorCode.VOLUME_NOT_FOUND.exception("no such volume: " + value);
    }
    return value;
  }

  /** CSI allows any text as a name. One that Trivet does not allow is replaced by its digest. */
  static String storedName(String prefix, String name) {
    return prefix
        + (DriverCore.isVolumeName(prefix + required("name", name))
            ? name
            : Hashing.sha256().hashString(name, UTF_8).toString());
  }

  static Map<String, String> ownParameters(Map<String, String> parameters) {
    Map<String, String> own = new TreeMap<>(parameters);
    own.keySet().removeIf(key -> key.startsWith(RESERVED_PREFIX));
    return own;
  }

  static DriverOptions options(Map<String, String> parameters) {
    DriverOptions parsed = DriverOptions.of(ownParameters(parameters));
    if (Boolean.TRUE.equals(parsed.spares())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the option spares is for Docker swarm; on Kubernetes, the driver moves the pods of a lost server");
    }
    return parsed;
  }

  /** The quota for a range; 0 if both of its bounds are open. */
  static long quotaBytes(CapacityRange range) {
    long least = range.getRequiredBytes();
    long most = range.getLimitBytes();
    if (least < 0 || (most != 0 && most < least)) {
      throw invalid(
          "capacity_range must have 0 <= required_bytes <= limit_bytes, got "
              + least
              + " and "
              + most);
    }
    return least > 0 ? least : most;
  }

  static void requireSome(List<VolumeCapability> capabilities) {
    if (capabilities.isEmpty()) {
      throw invalid("volume_capabilities is empty");
    }
  }

  /** Checks that all capabilities are supported, and returns whether one spans servers. */
  static boolean needsSharing(List<VolumeCapability> capabilities) {
    requireSome(capabilities);
    boolean needsSharing = false;
    for (VolumeCapability capability : capabilities) {
      var _ = restrictions(capability, false);
      needsSharing |=
          switch (capability.getAccessMode().getMode()) {
            case MULTI_NODE_READER_ONLY, MULTI_NODE_SINGLE_WRITER, MULTI_NODE_MULTI_WRITER -> true;
            default -> false;
          };
    }
    return needsSharing;
  }

  /** Checks that the capability is supported, and returns the options of its bind mount. */
  static Set<String> restrictions(VolumeCapability capability, boolean isReadOnly) {
    if (capability.hasBlock()) {
      throw invalid("Trivet has no block volumes; use volumeMode Filesystem");
    }
    Mode mode = capability.getAccessMode().getMode();
    if (!capability.hasMount() || mode == Mode.UNKNOWN || mode == Mode.UNRECOGNIZED) {
      throw invalid("a volume capability needs the access type mount and a known access mode");
    }
    Set<String> restrictions = new HashSet<>();
    for (String given :
        String.join(",", capability.getMount().getMountFlagsList()).split(",", -1)) {
      String option = given.strip();
      if (BindMounts.RESTRICTIONS.contains(option)) {
        restrictions.add(option);
      } else if (!IGNORED_OPTIONS.contains(option)) {
        // The value may be a secret.
        throw invalid(
            "unknown mount option '"
                + option.split("=", 2)[0]
                + "': the options are ro, noexec, nosuid and nodev");
      }
    }
    if (isReadOnly || mode == Mode.MULTI_NODE_READER_ONLY || mode == Mode.SINGLE_NODE_READER_ONLY) {
      restrictions.add("ro");
    }
    return restrictions;
  }

  static TrivetException invalid(String message) {
    return ErrorCode.INVALID_ARGUMENT.exception(message);
  }
}
