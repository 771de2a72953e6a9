package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import org.jspecify.annotations.NullMarked;

/** What the corrections of a snapshot's installation share. */
@NullMarked
final class Snapshots {
  private Snapshots() {}

  @Accesses("SnapshotInstallationHandler#server")
  static native RaftServerImpl server(SnapshotInstallationHandler handler);
}
