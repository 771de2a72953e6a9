package dev.trivet.tree;

import com.google.protobuf.ByteString;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The attributes and extended attributes of a file, which together say who may use it. With an
 * access ACL, the group bits of the mode are its mask, and not the rights of the group.
 */
record Metadata(Attributes attributes, List<Xattr> xattrs) {
  /** As a uid and gid: the file gets the owner, group and ACL of any new file in its directory. */
  static final int INHERITED = -1;

  static final int SET_ID_BITS = Modes.SET_USER_ID | Modes.SET_GROUP_ID;
  static final List<ByteString> ACLS = List.of(PosixAcl.ACCESS, PosixAcl.DEFAULT);

  static Metadata of(TreeFile file) throws IOException {
    return new Metadata(file.attributes(), file.xattrs());
  }

  boolean hasOwner() {
    return attributes.getUid() != INHERITED;
  }

  int permissions() {
    return attributes.getMode() & Modes.PERMISSION_BITS;
  }

  @Nullable ByteString xattr(ByteString name) {
    return xattrs.stream()
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .map(Xattr::getValue)
        .orElse(null);
  }

  @Nullable PosixAcl acl(ByteString name) {
    ByteString value = xattr(name);
    return value == null ? null : PosixAcl.parse(value);
  }

  List<Xattr> acls() {
    return xattrs.stream().filter(each -> ACLS.contains(each.getName())).toList();
  }

  List<Xattr> otherXattrs() {
    return xattrs.stream().filter(each -> !ACLS.contains(each.getName())).toList();
  }

  Metadata withXattrs(List<Xattr> others) {
    return new Metadata(attributes, others);
  }

  Metadata withOwner(int uid, int gid) {
    return new Metadata(attributes.toBuilder().setUid(uid).setGid(gid).build(), xattrs);
  }

  /** As after a chmod, which also changes the mask. */
  Metadata withPermissions(int permissions) {
    PosixAcl acl = acl(PosixAcl.ACCESS);
    return new Metadata(
        attributes.toBuilder().setMode(Modes.type(attributes) | permissions).build(),
        xattrs.stream()
            .map(each ->
                acl != null && each.getName().equals(PosixAcl.ACCESS)
                    ? each.toBuilder().setValue(acl.withPermissions(permissions).toBytes()).build()
                    : each)
            .toList());
  }

  /** No user gains a right by the loss. */
  Metadata withoutAcls() {
    PosixAcl acl = acl(PosixAcl.ACCESS);
    Metadata plain = withXattrs(otherXattrs());
    return acl == null
        ? plain
        : plain.withPermissions((permissions() & ~0777) | acl.permissionsWithout());
  }

  /** For a file that cannot get its group: its group and the others get only what both had. */
  Metadata forAnotherGroup() {
    Metadata plain = withoutAcls();
    int common = plain.permissions() & (plain.permissions() >> 3) & 7;
    return plain.withPermissions((plain.permissions() & ~077) | (common << 3) | common);
  }

  /** A file with this metadata, and the content of another. The size of each piece is reported. */
  TreeFile with(TreeFile content, LongConsumer copied) {
    return new TreeFile() {
      @Override
      public Attributes attributes() {
        return attributes;
      }

      @Override
      public List<Xattr> xattrs() {
        return xattrs;
      }

      @Override
      public ByteString read(long offset, int length) throws IOException {
        return content.read(offset, length);
      }

      @Override
      public long copyTo(Sink sink) throws IOException {
        return content.copyTo((offset, bytes) -> {
          sink.accept(offset, bytes);
          copied.accept(bytes.size());
        });
      }
    };
  }
}
