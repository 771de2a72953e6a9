package dev.trivet.chaos.workload.stress;

import java.util.stream.Stream;

/** The volume and the mounts of each stress workload. */
enum VolumeKind {
  EXCLUSIVE("stress", "exclusive", 1),
  /** Whenever one mount is restarted, the other is alone. */
  SHARED("shared-stress", "shared", 2),
  STRICT("strict-stress", "shared", 3),
  DELEGATED("delegated-stress", "delegated", 3);

  final String workload;

  /** Tells the stress program which guarantees to check. */
  final String argument;

  final int mounts;

  VolumeKind(String workload, String argument, int mounts) {
    this.workload = workload;
    this.argument = argument;
    this.mounts = mounts;
  }

  static VolumeKind of(String workload) {
    return Stream.of(values())
        .filter(kind -> kind.workload.equals(workload))
        .findAny()
        .orElse(EXCLUSIVE);
  }

  boolean isShared() {
    return this != EXCLUSIVE;
  }
}
