package dev.trivet.files.posix;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Xattr;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A POSIX access control list in the form that Linux keeps in extended attributes: a version, then
 * entries of tag, permissions and id, all little-endian. The kernel enforces ACLs; a FUSE file
 * system must keep them consistent with the mode, and pass default ACLs on to new files.
 *
 * <p>Three entries mirror the mode: the owner's, the others', and the mask, or the owning group's
 * if there is no mask.
 *
 * <p>Source: acl(5), {@code include/uapi/linux/posix_acl_xattr.h}.
 */
public final class PosixAcl {
  public static final ByteString ACCESS = ByteString.copyFromUtf8("system.posix_acl_access");
  public static final ByteString DEFAULT = ByteString.copyFromUtf8("system.posix_acl_default");

  private static final int VERSION = 2;
  private static final int HEADER_BYTES = 4;
  private static final int ENTRY_BYTES = 8;
  private static final int USER_OBJ = 0x01;
  private static final int USER = 0x02;
  private static final int GROUP_OBJ = 0x04;
  private static final int GROUP = 0x08;
  private static final int MASK = 0x10;
  private static final int OTHER = 0x20;

  private final ByteString bytes;

  /** Where the permissions of the others, the group class and the owner are: the mode's order. */
  private final int[] offsets;

  private PosixAcl(ByteString bytes, int[] offsets) {
    this.bytes = bytes;
    this.offsets = offsets;
  }

  /** Returns null if the bytes are no ACL. */
  public static @Nullable PosixAcl parse(ByteString bytes) {
    ByteBuffer in = bytes.asReadOnlyByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
    if (in.limit() % ENTRY_BYTES != HEADER_BYTES || in.getInt(0) != VERSION) {
      return null;
    }
    Map<Integer, Integer> offsetByTag = new HashMap<>();
    for (int at = HEADER_BYTES; at < in.limit(); at += ENTRY_BYTES) {
      offsetByTag.put((int) in.getShort(at), at + Short.BYTES);
    }
    Integer other = offsetByTag.get(OTHER);
    Integer group = offsetByTag.get(offsetByTag.containsKey(MASK) ? MASK : GROUP_OBJ);
    Integer owner = offsetByTag.get(USER_OBJ);
    return other == null || group == null || owner == null
        ? null
        : new PosixAcl(bytes, new int[] {other, group, owner});
  }

  /** The nine permission bits of the mode that goes with this ACL. */
  public int permissions() {
    int permissions = 0;
    for (int i = 0; i < offsets.length; i++) {
      permissions |= (bytes.byteAt(offsets[i]) & 7) << (3 * i);
    }
    return permissions;
  }

  /**
   * The permission bits for a file that loses this ACL, with which no user gains a right. A named
   * user may be in the file's group, and a named user or group may have fewer rights than others.
   */
  public int permissionsWithout() {
    int mask = (permissions() >> 3) & 7;
    int group = mask;
    int others = permissions() & 7;
    for (int at = HEADER_BYTES; at < bytes.size(); at += ENTRY_BYTES) {
      int tag = bytes.byteAt(at);
      int granted = bytes.byteAt(at + Short.BYTES) & mask;
      group &= tag == GROUP_OBJ || tag == USER ? granted : 7;
      others &= tag == GROUP || tag == USER ? granted : 7;
    }
    return (permissions() & 0700) | (group << 3) | others;
  }

  /** This ACL after a chmod. */
  public PosixAcl withPermissions(int mode) {
    byte[] changed = bytes.toByteArray();
    for (int i = 0; i < offsets.length; i++) {
      changed[offsets[i]] = (byte) ((mode >> (3 * i)) & 7);
    }
    return new PosixAcl(ByteString.copyFrom(changed), offsets);
  }

  /**
   * Applies this default ACL to a new file. The file gets only the permissions that both the ACL
   * and its requested mode grant, and a directory also gets the default ACL itself.
   */
  public MakeNode.Builder passOnTo(MakeNode.Builder node) {
    node.setMode(node.getMode() & (~0777 | permissions()));
    if (!isMinimal()) {
      node.addXattrs(
          Xattr.newBuilder().setName(ACCESS).setValue(withPermissions(node.getMode()).bytes));
    }
    if ((node.getMode() & Modes.TYPE_BITS) == Modes.DIRECTORY) {
      node.addXattrs(Xattr.newBuilder().setName(DEFAULT).setValue(bytes));
    }
    return node;
  }

  /** Whether it says no more than a mode can. Such an access ACL is not stored. */
  public boolean isMinimal() {
    return bytes.size() == HEADER_BYTES + offsets.length * ENTRY_BYTES;
  }

  /** The permission bits of a file with this mode once it has this access ACL. */
  public int modeFor(int mode, boolean dropsSetGroupId) {
    return (mode & 07000 & ~(dropsSetGroupId ? Modes.SET_GROUP_ID : 0)) | permissions();
  }

  /** The change that gives an inode this access ACL and a mode. A minimal ACL is not stored. */
  public SetXattr toChange(long inode, int mode) {
    SetXattr.Builder change = SetXattr.newBuilder().setInode(inode).setName(ACCESS).setMode(mode);
    return (isMinimal() ? change : change.setValue(toBytes())).build();
  }

  public ByteString toBytes() {
    return bytes;
  }
}
