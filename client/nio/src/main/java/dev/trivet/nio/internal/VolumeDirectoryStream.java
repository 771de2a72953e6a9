package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.cache.Listing;
import dev.trivet.nio.internal.vfs.NameCodec;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Lists a directory in the order of its names' bytes, one page at a time. */
final class VolumeDirectoryStream implements DirectoryStream<Path> {
  /** Looking for additions after each name would cost a thread switch. */
  private static final int NAMES_BETWEEN_CHECKS = 32;

  private final VolumePath path;
  private final long directory;
  private final DirectoryStream.Filter<? super Path> filter;
  private final AtomicBoolean isIterated = new AtomicBoolean();
  private volatile boolean isClosed;

  VolumeDirectoryStream(
      VolumePath path, long directory, DirectoryStream.Filter<? super Path> filter) {
    this.path = path;
    this.directory = directory;
    this.filter = filter;
  }

  @Override
  public Iterator<Path> iterator() {
    checkState(!isClosed, "the directory stream is closed");
    checkState(!isIterated.getAndSet(true), "a directory stream has only one iterator");
    return new Entries();
  }

  @Override
  public void close() {
    isClosed = true;
  }

  /** After a failure, such as a timeout, the iteration can continue. */
  private final class Entries implements Iterator<Path> {
    private Listing listing = new Listing(ByteString.EMPTY);
    private Iterator<DirectoryName> page = Collections.emptyIterator();
    private long count;
    private @Nullable Path upcoming;
    private boolean isAtEnd;

    @Override
    public boolean hasNext() {
      if (upcoming == null && !isAtEnd) {
        upcoming = find();
        isAtEnd = upcoming == null;
      }
      return !isAtEnd;
    }

    @Override
    public Path next() {
      Path entry = hasNext() ? upcoming : null;
      if (entry == null) {
        throw new NoSuchElementException();
      }
      upcoming = null;
      return entry;
    }

    private @Nullable Path find() {
      try {
        while (!isClosed && (page.hasNext() || turnPage())) {
          if (++count % NAMES_BETWEEN_CHECKS == 0 && !listing.hasEnd()) {
            listing = path.getFileSystem().inodes.keepAhead(path.toString(), directory, listing);
          }
          Path entry = path.resolve(NameCodec.decode(page.next().name()));
          if (filter.accept(entry)) {
            return entry;
          }
        }
        return null;
      } catch (IOException e) {
        throw new DirectoryIteratorException(e);
      }
    }

    private boolean turnPage() throws IOException {
      Listing.Batch batch = path.getFileSystem().inodes.list(path.toString(), directory, listing);
      listing = batch.rest();
      page = batch.names().iterator();
      return page.hasNext();
    }
  }
}
