package dev.trivet.mount.requests;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.files.CreationMask;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.files.sharing.SharedVolume;
import dev.trivet.mount.caches.CacheTimes;
import dev.trivet.mount.caches.ChangedName;
import dev.trivet.mount.caches.EqualRenames;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Rename;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Requests about names. The kernel lets one of them at a time change a directory. */
final class NameRequests {
  private static final int RENAME_WHITEOUT = 4;

  private final FileRequests opened;
  private final CacheTimes times;

  /** Null unless the volume is shared. */
  private final @Nullable SharedMount sharing;

  /** Null unless the volume is shared; set before the first request. */
  private volatile @Nullable EqualRenames equalRenames;

  NameRequests(FileRequests opened, CacheTimes times, @Nullable SharedMount sharing) {
    this.sharing = sharing;
    this.opened = opened;
    this.times = times;
  }

  void connect(KernelChannel kernel) {
    equalRenames = sharing == null ? null : new EqualRenames(kernel);
  }

  void lookup(FileSystem files, Request request) {
    ByteString name = name(request.body());
    Attributes found = files.lookup(request.node(), name);
    EqualRenames renames = equalRenames;
    if (sharing != null && renames != null && !sharing.isAlone()) {
      ChangedName looked = new ChangedName(request.node(), name);
      long inode = found == null ? 0 : found.getInode();
      boolean hadOtherName = inode != 0 && awaitOtherName(sharing, looked, inode);
      if (renames.mustRestart(files, request.pid(), looked, inode, hadOtherName)) {
        throw new ErrnoException(Errno.ESTALE);
      }
    }
    if (found == null) {
      FuseReplies.noEntry(request.reply(), times.ofName(files, request.node(), name, null));
    } else {
      var _ = putEntry(files, request, name, found);
    }
  }

  /** Returns true if the kernel had an inode cached under a name that it has lost. */
  private static boolean awaitOtherName(SharedMount mount, ChangedName name, long inode) {
    SharedVolume volume = mount.files().sharing();
    boolean isCached =
        volume.hasOutdatedName(each ->
            each.inode() == inode && !name.equals(new ChangedName(each.parent(), each.name())));
    if (isCached) {
      // All of them, because the kernel starts a call again only once.
      volume.awaitExpired(_ -> true);
    }
    return isCached;
  }

  /** Must see each request before it is handled. */
  void observe(Request request) {
    EqualRenames renames = equalRenames;
    if (renames != null) {
      ChangedName.allIn(request).forEach(renames::changing);
    }
  }

  /** As {@link EqualRenames#responding}. */
  void responding(Request request) {
    EqualRenames renames = equalRenames;
    if (renames != null) {
      renames.responding(request);
    }
  }

  /** {@code fuse_mknod_in}. */
  void makeNode(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    MakeNode.Builder node = MakeNode.newBuilder().setMode(body.getInt(0)).setDevice(body.getInt(4));
    make(files, request, masked(files, request, node, body.getInt(8)), name(body.position(16)));
  }

  /** {@code fuse_mkdir_in}. */
  void makeDirectory(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    int mode = FileTypes.DIRECTORY | (body.getInt(0) & FileTypes.PERMISSION_BITS);
    MakeNode.Builder node = MakeNode.newBuilder().setMode(mode);
    make(files, request, masked(files, request, node, body.getInt(4)), name(body.position(8)));
  }

  void makeSymbolicLink(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    ByteString name = name(body);
    MakeNode.Builder node =
        MakeNode.newBuilder().setMode(FileTypes.SYMBOLIC_LINK | 0777).setSymlinkTarget(name(body));
    make(files, request, node, name);
  }

  /** {@code fuse_create_in}: makes a file and opens it. */
  void create(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    OpenFlags flags = new OpenFlags(body.getInt(0));
    int mode = FileTypes.REGULAR | (body.getInt(4) & FileTypes.PERMISSION_BITS);
    ByteString name = name(body.position(16));
    MakeNode.Builder node =
        masked(files, request, MakeNode.newBuilder().setMode(mode), body.getInt(8));
    Attributes made = files.create(named(request, node, name), flags);
    opened.putOpened(putEntry(files, request, name, made), made.getInode(), flags, true);
  }

  /** {@code fuse_create_in}, for O_TMPFILE. */
  void createUnnamed(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    int mode = FileTypes.REGULAR | (body.getInt(4) & FileTypes.PERMISSION_BITS);
    MakeNode.Builder node = MakeNode.newBuilder().setMode(mode).setUnnamed(true);
    OpenFlags flags = new OpenFlags(body.getInt(0));
    Attributes made =
        files.make(named(request, masked(files, request, node, body.getInt(8)), ByteString.EMPTY));
    opened.putOpened(
        putEntry(files, request, ByteString.EMPTY, made), made.getInode(), flags, true);
  }

  /** {@code fuse_link_in}. */
  void link(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    Link link =
        Link.newBuilder()
            .setInode(body.getLong(0))
            .setParent(request.node())
            .setName(name(body.position(8)))
            .build();
    var _ = putEntry(files, request, link.getName(), files.link(link));
  }

  void readLink(FileSystem files, Request request) {
    byte[] target = files.attributes(request.node()).getSymlinkTarget().toByteArray();
    request.reply().put(target);
  }

  void unlink(FileSystem files, Request request) {
    files.unlink(request.node(), name(request.body()));
    request.reply();
  }

  void removeDirectory(FileSystem files, Request request) {
    files.removeDirectory(request.node(), name(request.body()));
    request.reply();
  }

  /** {@code fuse_rename_in}. */
  void rename(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    rename(files, request, body.getLong(0), 0, body.position(8));
  }

  /** {@code fuse_rename2_in}. */
  void renameWithFlags(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    rename(files, request, body.getLong(0), body.getInt(8), body.position(16));
  }

  private void rename(
      FileSystem files, Request request, long newParent, int flags, ByteBuffer body) {
    Rename rename =
        Rename.newBuilder()
            .setOldParent(request.node())
            .setOldName(name(body))
            .setNewParent(newParent)
            .setNewName(name(body))
            .setFlags(flags & ~RENAME_WHITEOUT)
            .build();
    if ((flags & RENAME_WHITEOUT) == 0) {
      files.rename(rename);
    } else {
      // A whiteout is the character device 0:0. The kernel has rejected RENAME_EXCHANGE with it.
      MakeNode.Builder whiteout = MakeNode.newBuilder().setMode(Modes.CHARACTER_DEVICE);
      MakeNode node = named(request, whiteout, rename.getOldName());
      files.rename(rename, node);
    }
    request.reply();
  }

  private void make(FileSystem files, Request request, MakeNode.Builder node, ByteString name) {
    MakeNode named = named(request, node, name);
    var _ = putEntry(files, request, name, files.make(named));
  }

  private static MakeNode named(Request request, MakeNode.Builder node, ByteString name) {
    return node.setParent(request.node())
        .setName(name)
        .setUid(request.uid())
        .setGid(request.gid())
        .build();
  }

  /** Applies the directory's default ACL, or else the umask, which the kernel leaves to us. */
  private static MakeNode.Builder masked(
      FileSystem files, Request request, MakeNode.Builder node, int umask) {
    return CreationMask.apply(files, request.node(), node, umask);
  }

  /** Starts the response with a name of the request's directory, and returns it. */
  private ByteBuffer putEntry(
      FileSystem files, Request request, ByteString name, Attributes found) {
    ByteBuffer reply = request.reply();
    FuseReplies.entry(
        reply,
        FileTypes.stat(found),
        times.ofName(files, request.node(), name, found),
        times.ofEntryAttributes(files, found));
    return reply;
  }

  private static ByteString name(ByteBuffer body) {
    return ByteString.copyFrom(Request.takeName(body));
  }
}
