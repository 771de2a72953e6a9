package dev.trivet.docker.model;

/**
 * A mount that a container has.
 *
 * @param type such as volume, bind or tmpfs
 * @param name empty unless it is a volume
 * @param driver empty unless it is a volume
 * @param source the path on the server; empty for a tmpfs, and a listing may leave out a volume's
 * @param destination the path in the container
 */
public record MountPoint(
    String type,
    String name,
    String driver,
    String source,
    String destination,
    boolean isWritable) {
  static MountPoint parse(Document mount) {
    return new MountPoint(
        mount.textOrEmpty("Type"),
        mount.textOrEmpty("Name"),
        mount.textOrEmpty("Driver"),
        mount.textOrEmpty("Source"),
        mount.text("Destination"),
        mount.flag("RW"));
  }

  public boolean isVolume() {
    return type.equals("volume");
  }

  public boolean isAnonymous() {
    return DockerVolume.isAnonymous(name);
  }
}
