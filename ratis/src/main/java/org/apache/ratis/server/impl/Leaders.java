package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import org.jspecify.annotations.NullMarked;

/** What several corrections need of a leader's state. */
@NullMarked
final class Leaders {
  private Leaders() {}

  @Accesses("LeaderStateImpl#server")
  static native RaftServerImpl server(LeaderStateImpl leader);
}
