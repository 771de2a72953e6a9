package dev.trivet.duties;

import static org.slf4j.MarkerFactory.getMarker;

import org.slf4j.Marker;

/**
 * The event ids under which a duty's failures are logged. New duties use {@link #DEFAULT}; the
 * others keep the ids that they were released with.
 *
 * @param failed a warning, for a failure of this node
 * @param postponed for a failure that is expected while the cluster is unavailable or full
 */
public record DutyEvents(Marker failed, Marker postponed, Marker recovered) {
  public static final DutyEvents DEFAULT =
      new DutyEvents(
          getMarker("Rounds.a-round-of-failed-which-is-a-bug-the-next-one-comes-all-the-"),
          getMarker("Rounds.a-round-of-was-not-finished"),
          getMarker("Duties.recovered"));

  public static DutyEvents failingAs(Marker failed) {
    return new DutyEvents(failed, DEFAULT.postponed, DEFAULT.recovered);
  }
}
