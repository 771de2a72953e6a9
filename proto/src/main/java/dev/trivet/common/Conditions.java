package dev.trivet.common;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/** For conditions on state that changes outside their lock, such as that of a gRPC call. */
public final class Conditions {
  private Conditions() {}

  /** Wakes the threads that wait for a condition of this lock. */
  public static void signalAll(Lock lock, Condition condition) {
    lock.lock();
    try {
      condition.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
