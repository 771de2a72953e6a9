package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A volume.
 *
 * @param mountpoint its directory on the server; empty while a plugin has not mounted it
 * @param options those that Docker saw first on this server
 * @param status what its driver reports; a listing has none
 */
public record DockerVolume(
    String name,
    String driver,
    String mountpoint,
    Map<String, String> options,
    Map<String, String> status) {
  private static final Pattern ANONYMOUS = Pattern.compile("[0-9a-f]{64}");

  /**
   * A daemon's volumes.
   *
   * @param warnings one for each driver that did not respond; Docker then lists what it remembers
   */
  public record Listing(List<DockerVolume> volumes, List<String> warnings) {
    public static Listing parse(Json json) {
      Document listing = Document.of("list of volumes", json);
      return new Listing(
          listing.list(volume -> DockerVolume.parse(volume), "Volumes"), listing.texts("Warnings"));
    }
  }

  public static DockerVolume parse(Json json) {
    return parse(Document.of("volume", json));
  }

  private static DockerVolume parse(Document volume) {
    return new DockerVolume(
        volume.text("Name"),
        volume.text("Driver"),
        volume.text("Mountpoint"),
        volume.textMap("Options"),
        volume.textMap("Status"));
  }

  /** Whether Docker has made up the name. */
  public static boolean isAnonymous(String name) {
    return ANONYMOUS.matcher(name).matches();
  }

  /** Whether the options of a local volume mount something other than a disk of the server. */
  public static boolean isOffDisk(Map<String, String> options) {
    return options.getOrDefault("type", "").matches("nfs4?|cifs|smb3|ceph|glusterfs|tmpfs");
  }
}
