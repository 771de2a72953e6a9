package dev.trivet.duties;

import static org.slf4j.MarkerFactory.getMarker;

import org.slf4j.Marker;

/**
 * The event ids under which a duty's failures are logged. All duties share those statements, so an
 * id cannot be derived from them.
 *
 * @param failed a warning, for a failure of this node
 * @param postponed for a failure that is expected while the cluster is unavailable or full
 */
public record DutyEvents(Marker failed, Marker postponed, Marker recovered) {
  public static final DutyEvents DEFAULT =
      new DutyEvents(
          getMarker("Duties.failed"), getMarker("Duties.postponed"), getMarker("Duties.recovered"));

  public static DutyEvents failingAs(Marker failed) {
    return new DutyEvents(failed, DEFAULT.postponed, DEFAULT.recovered);
  }
}
