package org.apache.ratis.server.raftlog;

import dev.trivet.ratis.Accesses;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.NullMarked;

/** Gives the corrections the lock under which the log and its commit index change. */
@NullMarked
public final class LogLock {
  private LogLock() {}

  public static Lock forWriting(RaftLog log) {
    return lock((RaftLogBase) log).writeLock();
  }

  @Accesses("RaftLogBase#lock")
  private static native ReentrantReadWriteLock lock(RaftLogBase log);
}
