package dev.trivet.mount.requests;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.mount.kernel.Request;
import dev.trivet.proto.files.SetXattr;
import java.nio.ByteBuffer;
import java.util.List;

/** Requests about extended attributes. The kernel has checked the caller's permissions. */
final class XattrRequests {
  private static final int XATTR_CREATE = 1;
  private static final int XATTR_REPLACE = 2;
  private static final int FUSE_SETXATTR_ACL_KILL_SGID = 1;

  private static final ByteString TRUSTED = ByteString.copyFromUtf8("trusted.");

  /**
   * With the two ACLs, these are the names whose use the kernel restricts, and that ext4 stores.
   */
  private static final List<ByteString> NAMESPACES =
      List.of(ByteString.copyFromUtf8("user."), ByteString.copyFromUtf8("security."), TRUSTED);

  private volatile boolean hasSetxattrFlags;

  /** See {@link dev.trivet.mount.kernel.RequestHandler#negotiated}. */
  void negotiated(boolean hasSetxattrFlags) {
    this.hasSetxattrFlags = hasSetxattrFlags;
  }

  /** {@code fuse_getxattr_in}, then the name. */
  void get(FileSystem files, Request request) {
    ByteString value = files.xattrs(request.node()).get(name(request.body().position(8)));
    if (value == null) {
      throw new ErrnoException(Errno.ENODATA);
    }
    respond(request, value);
  }

  /** {@code fuse_getxattr_in}. Only root sees the names in the trusted namespace. */
  void list(FileSystem files, Request request) {
    ByteString.Output names = ByteString.newOutput();
    Supplier<Boolean> isRoot = Suppliers.memoize(request::mayBeFromRoot);
    for (ByteString name : files.xattrs(request.node()).names()) {
      if (!name.startsWith(TRUSTED) || isRoot.get()) {
        names.write(name.toByteArray(), 0, name.size());
        names.write(0);
      }
    }
    respond(request, names.toByteString());
  }

  /** {@code fuse_setxattr_in}, then the name and the value. */
  void set(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    ByteString name = name(body.position(hasSetxattrFlags ? 16 : 8));
    ByteString value = ByteString.copyFrom(body, body.getInt(0));
    if (isAcl(name)) {
      setAcl(files, request, name, value);
    } else {
      requireSettable(name);
      SetXattr.Builder change = change(request, name, value);
      int flags = body.getInt(4);
      if ((flags & XATTR_CREATE) != 0 && (flags & XATTR_REPLACE) != 0) {
        throw new ErrnoException(
            files.xattrs(request.node()).get(name) == null ? Errno.ENODATA : Errno.EEXIST);
      }
      if ((flags & (XATTR_CREATE | XATTR_REPLACE)) != 0) {
        change.setExists((flags & XATTR_REPLACE) != 0);
      }
      files.setXattr(change.build());
    }
    request.reply();
  }

  private static SetXattr.Builder change(Request request, ByteString name, ByteString value) {
    return SetXattr.newBuilder().setInode(request.node()).setName(name).setValue(value);
  }

  private static void requireSettable(ByteString name) {
    if (NAMESPACES.stream().noneMatch(name::startsWith)) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }
    if (NAMESPACES.contains(name)) {
      throw new ErrnoException(Errno.EINVAL);
    }
  }

  private void setAcl(FileSystem files, Request request, ByteString name, ByteString value) {
    PosixAcl acl = PosixAcl.parse(value);
    if (acl == null) {
      throw new ErrnoException(Errno.EINVAL);
    }
    if (name.equals(PosixAcl.DEFAULT)) {
      files.setXattr(change(request, name, value).build());
      return;
    }
    // An older kernel does not say whether the caller is in the file's group.
    boolean dropsSetGroupId =
        hasSetxattrFlags
            ? (request.body().getInt(8) & FUSE_SETXATTR_ACL_KILL_SGID) != 0
            : request.uid() != 0 && request.gid() != files.attributes(request.node()).getGid();
    files.setAccessAcl(request.node(), acl, dropsSetGroupId);
  }

  /** Removing an ACL that does not exist succeeds, as on ext4. */
  void remove(FileSystem files, Request request) {
    ByteString name = name(request.body());
    if (!files.removeXattr(request.node(), name) && !isAcl(name)) {
      throw new ErrnoException(Errno.ENODATA);
    }
    request.reply();
  }

  /** A request with a size of zero asks only for the size ({@code fuse_getxattr_out}). */
  private static void respond(Request request, ByteString bytes) {
    int size = request.body().getInt(0);
    if (size == 0) {
      request.reply().putInt(bytes.size()).putInt(0);
    } else if (Integer.compareUnsigned(bytes.size(), size) > 0) {
      throw new ErrnoException(Errno.ERANGE);
    } else {
      bytes.copyTo(request.reply());
    }
  }

  private static boolean isAcl(ByteString name) {
    return name.equals(PosixAcl.ACCESS) || name.equals(PosixAcl.DEFAULT);
  }

  private static ByteString name(ByteBuffer body) {
    return ByteString.copyFrom(Request.takeName(body));
  }
}
