package dev.trivet.docker.swarm;

import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.proto.services.LocalImage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The images of one server. It lists them only after a change, because the containerd image store
 * adds up all layers for each listing. Confined to one thread.
 */
public final class LocalImages {
  /** Docker keeps only its last 256 events, and none across a restart. */
  private static final Duration LONGEST_AGE = Duration.ofMinutes(15);

  private Map<String, LocalImage> images = Map.of();

  // Both are on the daemon's clock.
  private Instant listedAt = Instant.EPOCH;
  private Instant checkedAt = Instant.EPOCH;

  /** In the order of their ids. */
  Map<String, LocalImage> read(DockerApi daemon, DockerInfo info) {
    Instant now = info.systemTime();
    if (now.isBefore(checkedAt)
        || now.isAfter(listedAt.plus(LONGEST_AGE))
        || daemon.hasImageEvents(checkedAt, now)) {
      // The containerd image store gives a digest to local builds too.
      images = list(daemon, !info.hasContainerdImageStore());
      listedAt = now;
    }
    checkedAt = now;
    return images;
  }

  private static Map<String, LocalImage> list(DockerApi daemon, boolean doDigestsProveAPull) {
    Map<String, LocalImage> found = new TreeMap<>();
    daemon.forEachImage(image -> {
      List<String> tags = image.tags().stream().sorted().toList();
      boolean hasDigest = !image.digests().isEmpty();
      // Each update of a pulled image leaves one without a tag.
      if (!tags.isEmpty() || !hasDigest || !doDigestsProveAPull) {
        found.put(
            image.id(),
            LocalImage.newBuilder()
                .addNames(image.id())
                .addAllNames(tags)
                .setIsPulled(hasDigest && doDigestsProveAPull)
                .build());
      }
    });
    return found;
  }
}
