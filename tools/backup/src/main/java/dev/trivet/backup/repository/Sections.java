package dev.trivet.backup.repository;

import dev.trivet.proto.backup.Section;

/** Names the sections of a backup in messages. */
public final class Sections {
  private Sections() {}

  public static String describe(Section section) {
    return switch (section.getKind()) {
      case CLUSTER -> "keys and users";
      case VOLUME -> "volume " + section.getName();
      case BUCKET -> "bucket " + section.getName();
      case KIND_UNSPECIFIED, UNRECOGNIZED -> "unknown section " + section.getName();
    };
  }
}
