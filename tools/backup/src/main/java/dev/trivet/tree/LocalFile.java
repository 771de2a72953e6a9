package dev.trivet.tree;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.localio.PathCalls;
import dev.trivet.localio.PendingFiles;
import dev.trivet.localio.RawPaths;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A file or directory of a {@code java.nio} file system. Its holes and hard links are ignored, and
 * of its extended attributes only the ACLs are read.
 */
public record LocalFile(Path path, ByteString name, Attributes attributes, PathCalls calls)
    implements TreeFile {
  private static final String ATTRIBUTES = "unix:mode,uid,gid,size,lastModifiedTime,lastAccessTime";

  /** A path that the user has named. A link is followed, and a pipe or device is read as a file. */
  public static LocalFile named(Path path) throws IOException {
    Attributes.Builder found = attributesOf(path);
    if (!Modes.isDirectory(found.build())) {
      found.setMode(Modes.REGULAR | (found.getMode() & Modes.PERMISSION_BITS));
    }
    return new LocalFile(path, ByteString.EMPTY, found.build(), PathCalls.LOCAL);
  }

  /** An entry of a directory. A link is not followed. */
  static LocalFile entry(Path file, PathCalls calls) throws IOException {
    Attributes.Builder found = attributesOf(file, NOFOLLOW_LINKS);
    if (!PendingFiles.isLocal(file)) {
      return new LocalFile(file, ByteString.EMPTY, found.build(), calls);
    }
    if ((found.getMode() & Modes.TYPE_BITS) == Modes.SYMBOLIC_LINK) {
      found.setSymlinkTarget(RawPaths.bytesOf(Files.readSymbolicLink(file)));
    }
    Path name = file.getFileName();
    return new LocalFile(
        file, name == null ? ByteString.EMPTY : RawPaths.bytesOf(name), found.build(), calls);
  }

  @Override
  public boolean hasExactTime() {
    return attributes.getModifyTimeNanos() != Long.MAX_VALUE
        && attributes.getModifyTimeNanos() != Long.MIN_VALUE;
  }

  @Override
  public List<Xattr> xattrs() throws IOException {
    List<Xattr> acls = new ArrayList<>();
    for (ByteString acl :
        Modes.isDirectory(attributes)
            ? Metadata.ACLS
            : Modes.isRegular(attributes) ? List.of(PosixAcl.ACCESS) : List.<ByteString>of()) {
      ByteString value = calls.xattr(path, acl);
      if (value != null) {
        acls.add(Xattr.newBuilder().setName(acl).setValue(value).build());
      }
    }
    return acls;
  }

  private static Attributes.Builder attributesOf(Path path, LinkOption... options)
      throws IOException {
    Map<String, Object> all = Files.readAttributes(path, ATTRIBUTES, options);
    return Attributes.newBuilder()
        .setMode((Integer) requireNonNull(all.get("mode")))
        .setUid((Integer) requireNonNull(all.get("uid")))
        .setGid((Integer) requireNonNull(all.get("gid")))
        .setSizeBytes((Long) requireNonNull(all.get("size")))
        .setModifyTimeNanos(nanos(all.get("lastModifiedTime")))
        .setAccessTimeNanos(nanos(all.get("lastAccessTime")));
  }

  private static long nanos(@Nullable Object time) {
    return ((FileTime) requireNonNull(time)).to(TimeUnit.NANOSECONDS);
  }

  @Override
  @SuppressWarnings("StreamResourceLeak") // The listing closes it.
  public Listing list() throws IOException {
    DirectoryStream<Path> directory = Files.newDirectoryStream(path);
    Iterator<Path> paths = directory.iterator();
    return new Listing() {
      @Override
      public @Nullable TreeFile next() throws IOException {
        return paths.hasNext() ? entry(paths.next(), calls) : null;
      }

      @Override
      public void close() throws IOException {
        directory.close();
      }
    };
  }

  /** A file that was listed must not have become a link since. */
  private InputStream open() throws IOException {
    return name.isEmpty() ? Files.newInputStream(path) : Files.newInputStream(path, NOFOLLOW_LINKS);
  }

  @Override
  public ByteString read(long offset, int length) throws IOException {
    try (InputStream in = open()) {
      in.skipNBytes(offset);
      byte[] bytes = new byte[length];
      ByteStreams.readFully(in, bytes);
      return UnsafeByteOperations.unsafeWrap(bytes);
    }
  }

  /** Reads to the end, whatever the size was. */
  @Override
  public long copyTo(Sink sink) throws IOException {
    try (InputStream in = open()) {
      return copy(in, sink);
    }
  }

  /** Passes on the rest of a stream, and returns its length. */
  public static long copy(InputStream in, Sink sink) throws IOException {
    for (long size = 0; ; ) {
      byte[] piece = in.readNBytes(PIECE_BYTES);
      sink.accept(size, UnsafeByteOperations.unsafeWrap(piece));
      size += piece.length;
      if (piece.length < PIECE_BYTES) {
        return size;
      }
    }
  }
}
