package dev.trivet.mount.shared;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.mount.cache.DirectoryName;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import dev.trivet.xattr.Xattrs;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads committed metadata through the cache. Thread-safe. */
final class MetadataReader {
  private final SharedSession session;
  private final SharedCache cache;
  private final ChangeFollower follower;

  MetadataReader(SharedSession session, SharedCache cache, ChangeFollower follower) {
    this.session = session;
    this.cache = cache;
    this.follower = follower;
  }

  /**
   * @throws ErrnoException ESTALE if the inode is gone, which makes the kernel look it up again
   */
  Attributes attributes(long inode) {
    Attributes cached = cache.attributes(inode);
    if (cached != null) {
      return cached;
    }
    ReadSharedResponse response = read(request(inode));
    if (!response.hasAttributes()) {
      throw new ErrnoException(Errno.ESTALE);
    }
    return response.getAttributes();
  }

  /** Null if there is no such name. */
  @Nullable Attributes lookup(long parent, ByteString name) {
    Long inode = cache.inode(parent, name);
    if (inode != null && inode == 0) {
      return null;
    }
    Attributes cached = inode == null ? null : cache.attributes(inode);
    if (cached != null) {
      return cached;
    }
    ReadSharedResponse response = read(request(parent).setName(name));
    cache.putName(parent, name, response.getAttributes().getInode(), position(response));
    return response.hasAttributes() ? response.getAttributes() : null;
  }

  /** The attributes of a name, if it is cached and refers to the given inode. */
  @Nullable Attributes peek(long parent, DirectoryName listed) {
    Long inode = cache.inode(parent, listed.name());
    return inode != null && inode == listed.inode() ? cache.attributes(inode) : null;
  }

  /** A directory that is gone is empty, and its own parent. */
  SharedCache.Page page(long directory, ByteString after) {
    SharedCache.Page cached = cache.page(directory, after);
    if (cached != null) {
      return cached;
    }
    ReadSharedResponse response = read(request(directory).setListAfter(after));
    long position = position(response);
    List<DirectoryName> names = new ArrayList<>();
    for (DirectoryEntry entry : response.getEntriesList()) {
      Attributes attributes = entry.getAttributes();
      cache.putAttributes(attributes, position);
      cache.putName(directory, entry.getName(), attributes.getInode(), position);
      names.add(new DirectoryName(entry.getName(), attributes.getInode(), attributes.getMode()));
    }
    long parent = response.getParent() == 0 ? directory : response.getParent();
    SharedCache.Page page = new SharedCache.Page(List.copyOf(names), parent);
    cache.putPage(directory, after, page, position);
    if (!names.isEmpty() && !response.getMore()) {
      SharedCache.Page end = new SharedCache.Page(List.of(), parent);
      cache.putPage(directory, names.getLast().name(), end, position);
    }
    return page;
  }

  Xattrs xattrs(long inode) {
    Xattrs cached = attributes(inode).getXattrBytes() == 0 ? Xattrs.NONE : cache.xattrs(inode);
    if (cached != null) {
      return cached;
    }
    ReadSharedResponse response = read(request(inode).setXattrs(true));
    Xattrs xattrs = Xattrs.of(response.getXattrs().getXattrsList());
    cache.putXattrs(inode, xattrs, position(response));
    return xattrs;
  }

  private ReadSharedRequest.Builder request(long inode) {
    return ReadSharedRequest.newBuilder()
        .setSessionId(session.id())
        .setAfter(follower.applied())
        .setInode(inode);
  }

  private ReadSharedResponse read(ReadSharedRequest.Builder request) {
    ReadSharedResponse response =
        session.call(SharedMountsGrpc.getReadSharedMethod(), request.build());
    follower.applyFully(response.getFeed());
    if (response.hasAttributes()) {
      cache.putAttributes(response.getAttributes(), position(response));
    }
    return response;
  }

  private static long position(ReadSharedResponse response) {
    return response.getFeed().getPosition();
  }
}
