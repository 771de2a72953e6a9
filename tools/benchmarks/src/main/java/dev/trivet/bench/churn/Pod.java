package dev.trivet.bench.churn;

import com.google.protobuf.ByteString;

/** A writer's knowledge of one object. Confined to the wire's thread. */
final class Pod {
  private final ByteString key;
  private long modRevision;
  private boolean isUncertain;

  Pod(ByteString key) {
    this.key = key;
  }

  ByteString key() {
    return key;
  }

  /** 0 if it is not there. */
  long modRevision() {
    return modRevision;
  }

  /**
   * Whether a write since the last known one has an unknown outcome. The next transaction may then
   * legitimately find the object changed. A late write changes nothing, since its compare fails.
   */
  boolean isUncertain() {
    return isUncertain;
  }

  void is(long revision) {
    modRevision = revision;
    isUncertain = false;
  }

  void isNotKnown() {
    isUncertain = true;
  }
}
