package dev.trivet.state.volumes;

import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code VOLUME} or {@code VOLUME@NAME}.
 *
 * @param snapshot null for the volume itself
 */
public record SnapshotName(String volume, @Nullable String snapshot) {
  /** Reserved for a temporary snapshot of the present state. */
  static final String NOW = "now";

  public static SnapshotName parse(String text) {
    int at = text.indexOf('@');
    return at < 0
        ? new SnapshotName(text, null)
        : new SnapshotName(text.substring(0, at), text.substring(at + 1));
  }

  /** The name of an existing snapshot; null if the present state is meant. */
  public @Nullable String existing() {
    return NOW.equals(snapshot) ? null : snapshot;
  }
}
