package dev.trivet.docker.model;

import java.time.Instant;

/**
 * A volume of Docker's own driver.
 *
 * @param createdAt to the second; Docker 20.10 gives the last change of its root directory
 */
public record LocalVolume(String name, Instant createdAt, boolean hasLabels, boolean hasOptions) {
  public static final String DRIVER = "local";

  static LocalVolume parse(Document volume) {
    return new LocalVolume(
        volume.text("Name"),
        volume.time("CreatedAt"),
        // Docker gives a label of its own only to an anonymous volume.
        !volume.textMap("Labels").isEmpty(),
        !volume.textMap("Options").isEmpty());
  }
}
