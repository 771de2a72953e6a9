package dev.trivet.mount.requests;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.caches.CacheTimes;
import dev.trivet.mount.caches.KernelListings;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.resume.OpenDirectory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Requests on open directories. Positions 0 and 1 are the directory and its parent; position {@code
 * n + 2} is name {@code n} of the {@link DirectoryStream}.
 */
final class DirectoryRequests {
  private static final ByteString SELF = ByteString.copyFromUtf8(".");
  private static final ByteString PARENT = ByteString.copyFromUtf8("..");
  private static final int FIRST_NAME = 2;

  /** Of a listing that the kernel of an exclusive mount caches. Each open reads that many. */
  private static final int MAX_EXCLUSIVE_NAMES = 1000;

  /** Beyond this memory of all streams, an exclusive mount reads no names at an open. */
  private static final long MAX_EXCLUSIVE_BYTES = 4 << 20;

  /** In place of the digest that an exclusive mount does not need. */
  private static final HashCode ANY_CONTENT = HashCode.fromInt(0);

  /** Of the streams of all mounts. */
  private static final AtomicLong RETAINED_BYTES = new AtomicLong();

  private final CacheTimes times;
  private final boolean isExclusive;
  private final AtomicLong handles = new AtomicLong();

  /** Bounded by the system's limit of open files. */
  private final Map<Long, DirectoryStream> streams = new ConcurrentHashMap<>();

  /** Null until the kernel is connected, which precedes its first request. */
  private @Nullable KernelListings listings;

  DirectoryRequests(CacheTimes times, boolean isExclusive) {
    this.times = times;
    this.isExclusive = isExclusive;
  }

  KernelListings connect(KernelChannel kernel) {
    listings =
        new KernelListings(
            kernel::dropListing,
            drop -> Thread.ofPlatform().daemon().name("volume-listing").start(drop),
            System::nanoTime,
            isExclusive);
    return listings;
  }

  /** As {@link KernelListings#changedUnnoticed}. */
  void changedUnnoticed() {
    if (listings != null) {
      listings.changedUnnoticed();
    }
  }

  /** No request may be running. */
  List<OpenDirectory> save() {
    List<OpenDirectory> saved = new ArrayList<>();
    streams.forEach((handle, stream) -> saved.add(stream.save().setHandle(handle).build()));
    return saved;
  }

  /**
   * Takes over the directories of the previous process.
   *
   * @param base higher than all of its handles
   */
  void restore(List<OpenDirectory> saved, long base) {
    handles.set(base);
    for (OpenDirectory each : saved) {
      DirectoryStream stream = new DirectoryStream(RETAINED_BYTES);
      stream.restore(each);
      streams.put(each.getHandle(), stream);
    }
  }

  void open(FileSystem files, Request request) {
    long directory = request.node();
    // A caching handle's stream has the names of the kernel's copy, in case that is lost midway.
    DirectoryStream stream = new DirectoryStream(RETAINED_BYTES);
    boolean isCaching =
        listings != null && listings.open(directory, () -> content(files, directory, stream));
    long handle = handles.incrementAndGet() | (isCaching ? KernelListings.CACHING_HANDLE : 0);
    streams.put(handle, stream);
    // Any other open would drop the caching handle's listing.
    int options = FuseReplies.FOPEN_KEEP_CACHE | (isCaching ? FuseReplies.FOPEN_CACHE_DIR : 0);
    FuseReplies.opened(request.reply(), handle, options);
  }

  /** A digest of what a stream lists; null if it has too many names or cannot be read. */
  private @Nullable HashCode content(FileSystem files, long directory, DirectoryStream stream) {
    try {
      if (isExclusive) {
        boolean fits =
            RETAINED_BYTES.get() < MAX_EXCLUSIVE_BYTES
                && stream.get(MAX_EXCLUSIVE_NAMES, files.names(directory)) == null;
        return fits ? ANY_CONTENT : null;
      }
      Hasher digest = Hashing.sha256().newHasher().putLong(files.parent(directory));
      for (int number = 0; number <= KernelListings.MAX_NAMES; number++) {
        DirectoryName listed = stream.get(number, files.names(directory));
        if (listed == null) {
          return digest.hash();
        }
        digest.putLong(listed.inode()).putInt(listed.name().size());
        digest.putBytes(listed.name().asReadOnlyByteBuffer());
      }
      return null;
    } catch (TrivetException | ErrnoException _) {
      // A read of the directory reports that.
      return null;
    }
  }

  void release(Request request) {
    close(request.node(), request.body().getLong(0));
    request.reply();
  }

  /** Forgets a handle that {@link #open} returned. */
  void close(long directory, long handle) {
    if (listings != null && KernelListings.isCaching(handle)) {
      listings.close(directory);
    }
    close(handle);
  }

  private void close(long handle) {
    DirectoryStream stream = streams.remove(handle);
    if (stream != null) {
      synchronized (stream) {
        stream.rewind();
      }
    }
  }

  /** The kernel does not release the directories of a mount that ends while they are open. */
  void closeAll() {
    streams.keySet().forEach(this::close);
  }

  void sync(FileSystem files, Request request) {
    files.syncDirectory(request.node());
    request.reply();
  }

  /** {@code fuse_read_in}: as many names as fit, from a position on. */
  void read(FileSystem files, Request request, boolean withEntries) {
    ByteBuffer body = request.body();
    long position = body.getLong(8);
    if (position < 0) {
      throw new ErrnoException(Errno.EINVAL);
    }
    DirectoryStream stream =
        position == 0
            ? streams.computeIfAbsent(body.getLong(0), _ -> new DirectoryStream(RETAINED_BYTES))
            : streams.get(body.getLong(0));
    if (stream == null) {
      // The listing began in a process that has died. Counting again might skip names.
      throw new ErrnoException(Errno.ESTALE);
    }
    ByteBuffer reply = request.reply();
    reply.limit(Math.min(body.getInt(16), reply.capacity()));
    try {
      synchronized (stream) {
        if (position == 0) {
          beginListing(request);
          stream.rewind();
        }
        stream.lastRead = Math.max(0, position - FIRST_NAME);
        while (put(files, reply, request.node(), stream, position, withEntries)) {
          position++;
        }
      }
    } catch (TrivetException e) {
      // A directory that was removed while it is open is empty.
      if (e.code() != ErrorCode.NO_ENTRY) {
        throw e;
      }
      reply.clear();
    }
    if (reply.position() == 0) {
      int maxNames = isExclusive ? MAX_EXCLUSIVE_NAMES : KernelListings.MAX_NAMES;
      endListing(files, request, stream, position <= FIRST_NAME + maxNames);
    }
  }

  private void beginListing(Request request) {
    if (listings != null && KernelListings.isCaching(request.body().getLong(0))) {
      listings.beginFill(request.node());
    }
  }

  private void endListing(
      FileSystem files, Request request, DirectoryStream stream, boolean isSmall) {
    if (listings == null) {
      return;
    }
    long directory = request.node();
    if (KernelListings.isCaching(request.body().getLong(0))) {
      synchronized (stream) {
        listings.endFill(directory, isSmall ? content(files, directory, stream) : null);
      }
    } else if (isSmall) {
      listings.listed(directory);
    }
  }

  /** Returns false at the end of the directory, and when the reply is full. */
  private boolean put(
      FileSystem files,
      ByteBuffer reply,
      long directory,
      DirectoryStream stream,
      long position,
      boolean withEntry) {
    DirectoryName listed =
        position < FIRST_NAME
            ? dot(files, directory, position)
            : stream.get(position - FIRST_NAME, files.names(directory));
    if (listed == null
        || FuseReplies.nameBytes(listed.name().size(), withEntry) > reply.remaining()) {
      return false;
    }
    if (withEntry) {
      // Attributes make the kernel believe that the name refers to the inode. Without them it looks
      // the name up when it needs to.
      Attributes current = position < FIRST_NAME ? null : files.peek(directory, listed);
      if (current == null) {
        FuseReplies.noEntry(reply, 0);
      } else {
        int seconds = times.ofName(files, directory, listed.name(), current);
        FuseReplies.entry(
            reply, FileTypes.stat(current), seconds, times.ofEntryAttributes(files, current));
      }
    }
    FuseReplies.name(
        reply, listed.inode(), listed.mode(), listed.name().toByteArray(), position + 1);
    return true;
  }

  private static DirectoryName dot(FileSystem files, long directory, long position) {
    return position == 0
        ? new DirectoryName(SELF, directory, FileTypes.DIRECTORY)
        : new DirectoryName(PARENT, files.parent(directory), FileTypes.DIRECTORY);
  }
}
