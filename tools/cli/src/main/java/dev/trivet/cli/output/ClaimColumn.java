package dev.trivet.cli.output;

import dev.trivet.proto.volumes.VolumeClaim;
import java.util.List;

/** Shows the Kubernetes claims of volumes. */
public final class ClaimColumn {
  private ClaimColumn() {}

  /** Adds one claim to each row, unless all are empty. */
  public static void addTo(Table table, List<VolumeClaim> claims) {
    if (claims.stream().anyMatch(claim -> !claim.getName().isEmpty())) {
      table.column("CLAIM", claims.stream().map(ClaimColumn::text).toList());
    }
  }

  /** Returns NAMESPACE/NAME, or a hyphen for an empty claim. */
  public static String text(VolumeClaim claim) {
    return claim.getName().isEmpty()
        ? "-"
        : claim.getNamespace()
            + "/"
            + claim.getName()
            + (claim.getIsReleased() ? " (deleted)" : "");
  }
}
