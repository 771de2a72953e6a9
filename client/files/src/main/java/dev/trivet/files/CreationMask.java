package dev.trivet.files;

import com.google.protobuf.ByteString;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.proto.files.MakeNode;

/** Limits the permissions of a new file; see umask(2). */
public final class CreationMask {
  private CreationMask() {}

  /** Applies the directory's default ACL, or else the umask. */
  public static MakeNode.Builder apply(
      FileSystem files, long directory, MakeNode.Builder node, int umask) {
    ByteString stored = files.xattrs(directory).get(PosixAcl.DEFAULT);
    PosixAcl inherited = stored == null ? null : PosixAcl.parse(stored);
    return inherited == null
        ? node.setMode(node.getMode() & ~(umask & 0777))
        : inherited.passOnTo(node);
  }
}
