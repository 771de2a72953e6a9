package org.apache.ratis.server.impl;

import org.apache.ratis.server.leader.FollowerInfo;
import org.jspecify.annotations.NullMarked;

/** Ends a learner's bootstrap, which Ratis does only for members that join as voters. */
@NullMarked
public final class Learners {
  private Learners() {}

  public static void markCaughtUp(FollowerInfo learner) {
    ((FollowerInfoImpl) learner).catchUp();
  }
}
