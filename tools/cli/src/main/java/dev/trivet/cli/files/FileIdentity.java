package dev.trivet.cli.files;

import dev.trivet.proto.files.Attributes;

/**
 * Equal for two files only if they are one version. Every write sets the change time, which many
 * files share if one command has created them.
 */
record FileIdentity(
    long inode, long changeTimeNanos, long modifyTimeNanos, long sizeBytes, int mode) {
  static FileIdentity of(Attributes file) {
    return new FileIdentity(
        file.getInode(),
        file.getChangeTimeNanos(),
        file.getModifyTimeNanos(),
        file.getSizeBytes(),
        file.getMode());
  }
}
