package dev.trivet.tree;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.localio.RawPaths;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A local file or directory. Java shows neither holes nor ACLs, and hard links are ignored. */
public record LocalFile(Path path, ByteString name, Attributes attributes) implements TreeFile {
  private static final String ATTRIBUTES = "unix:mode,uid,gid,size,lastModifiedTime,lastAccessTime";

  /** A path that the user has named. A link is followed, and a pipe or device is read as a file. */
  public static LocalFile named(Path path) throws IOException {
    Attributes.Builder found = attributesOf(path);
    if (!Modes.isDirectory(found.build())) {
      found.setMode(Modes.REGULAR | (found.getMode() & Modes.PERMISSION_BITS));
    }
    return new LocalFile(path, ByteString.EMPTY, found.build());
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
        if (!paths.hasNext()) {
          return null;
        }
        Path file = paths.next();
        Attributes.Builder found = attributesOf(file, NOFOLLOW_LINKS);
        if ((found.getMode() & Modes.TYPE_BITS) == Modes.SYMBOLIC_LINK) {
          found.setSymlinkTarget(RawPaths.bytesOf(Files.readSymbolicLink(file)));
        }
        return new LocalFile(
            file, RawPaths.bytesOf(requireNonNull(file.getFileName())), found.build());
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
