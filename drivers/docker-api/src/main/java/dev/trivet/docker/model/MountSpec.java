package dev.trivet.docker.model;

import java.util.Map;

/**
 * A mount as a service or a container requests it. {@link MountPoint} is what a container has got.
 *
 * @param type such as volume, bind or tmpfs
 * @param source a volume's name or a path; empty for an anonymous volume and a tmpfs
 * @param target empty only in a service whose tasks Docker rejects
 * @param subpath the volume's directory that is mounted; empty for its root
 * @param driver empty for that of the existing volume, or else the local one
 * @param driverOptions for a volume that does not exist yet
 * @param volumeLabels for a volume that does not exist yet
 */
public record MountSpec(
    String type,
    String source,
    String target,
    boolean isReadOnly,
    String subpath,
    String driver,
    Map<String, String> driverOptions,
    Map<String, String> volumeLabels) {
  private static final String BIND = "bind";

  static MountSpec parse(Document mount) {
    String type = mount.textOrEmpty("Type");
    return new MountSpec(
        // Docker's API takes a mount without a type for a bind mount.
        type.isEmpty() ? BIND : type,
        mount.textOrEmpty("Source"),
        mount.textOrEmpty("Target"),
        mount.flagOrFalse("ReadOnly"),
        mount.textOrEmpty("VolumeOptions", "Subpath"),
        mount.textOrEmpty("VolumeOptions", "DriverConfig", "Name"),
        mount.textMap("VolumeOptions", "DriverConfig", "Options"),
        mount.textMap("VolumeOptions", "Labels"));
  }

  public boolean isVolume() {
    return type.equals("volume");
  }

  public boolean isBind() {
    return type.equals(BIND);
  }
}
