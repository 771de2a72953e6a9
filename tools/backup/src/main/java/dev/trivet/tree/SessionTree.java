package dev.trivet.tree;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.parallel.Background;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.Xattr;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The files of a volume or snapshot, which must not change while they are read.
 *
 * <p>A directory's page brings the content of its small files. A listing also requests its next
 * page, and the first page or piece of the next few files that need a request. A large file
 * requests its next runs. A page or piece has about 1 MiB, so the limits below bound the memory.
 */
public final class SessionTree {
  private static final int SMALL_FILE_BYTES = 64 << 10;

  /** Of one listing. */
  private static final int AHEAD = 4;

  /** A large file is read in runs of this size, because each request has its own read barrier. */
  private static final int RUN_BYTES = 4 * TreeFile.PIECE_BYTES;

  /** Of one file. */
  private static final int RUNS_AHEAD = 2;

  /** Of all listings together. */
  private static final int ALL_AHEAD = 24;

  /** Each level of a walk holds a page, so deeper ones do without content. */
  private static final int MAX_DEPTH_WITH_CONTENT = 24;

  private final FileSession session;
  private final boolean wantsContent;
  private final Semaphore ahead = new Semaphore(ALL_AHEAD);

  private SessionTree(FileSession session, boolean wantsContent) {
    this.session = session;
    this.wantsContent = wantsContent;
  }

  /**
   * The root directory.
   *
   * @param wantsContent whether the files that are listed will be read
   */
  public static TreeFile root(FileSession session, boolean wantsContent) {
    return new SessionTree(session, wantsContent)
    .new Node(ByteString.EMPTY, session.attributes(FileSession.ROOT), 0);
  }

  private final class Node implements TreeFile {
    private final ByteString name;
    private final Attributes attributes;
    private final int depth;

    /** The file's bytes, if they came with its page. */
    private @Nullable ByteString content;

    private @Nullable Background<ByteString> firstPiece;
    private @Nullable Background<ReadDirectoryResponse> firstPage;

    /** Whether it was listed or read. */
    private boolean isUsed;

    Node(ByteString name, Attributes attributes, int depth) {
      this.name = name;
      this.attributes = attributes;
      this.depth = depth;
    }

    @Override
    public ByteString name() {
      return name;
    }

    @Override
    public Attributes attributes() {
      return attributes;
    }

    @Override
    public List<Xattr> xattrs() {
      return attributes.getXattrBytes() == 0 ? List.of() : session.xattrs(attributes.getInode());
    }

    /** Reserved space counts as stored, and may lie beyond the end of a file with holes. */
    private boolean isDense() {
      return attributes.getStoredBytes() == attributes.getSizeBytes()
          && attributes.getReservedEnd() <= attributes.getSizeBytes();
    }

    @Override
    public List<Range> data() {
      if (isDense()) {
        return TreeFile.super.data();
      }
      long inode = attributes.getInode();
      long size = attributes.getSizeBytes();
      List<Range> ranges = new ArrayList<>();
      for (long start = session.seek(inode, 0, false); start < size; ) {
        long hole = ranges.size() < Range.MAX_RANGES ? session.seek(inode, start, true) : size;
        Range.append(ranges, start, hole, size);
        long end = ranges.getLast().end();
        start = end < size ? session.seek(inode, end, false) : size;
      }
      return ranges;
    }

    @Override
    public ByteString read(long offset, int length) {
      isUsed = true;
      ByteString first = firstPiece != null && offset == 0 ? firstPiece.await() : content;
      return first != null && offset + length <= first.size()
          ? first.substring((int) offset, (int) offset + length)
          : fetch(offset, length);
    }

    private ByteString fetch(long offset, int length) {
      ByteString bytes = session.read(attributes.getInode(), offset, length);
      if (bytes.size() != length) {
        throw ErrorCode.CHECK_FAILED.exception(
            "asked for %d bytes of inode %d and got %d"
                .formatted(length, attributes.getInode(), bytes.size()));
      }
      return bytes;
    }

    @Override
    public void copyTo(Range range, Sink sink) throws IOException {
      Deque<Background<ByteString>> runs = new ArrayDeque<>();
      long requested = range.offset() + PIECE_BYTES;
      for (long at = range.offset(); at < range.end(); ) {
        for (; requested < range.end() && runs.size() <= RUNS_AHEAD; requested += RUN_BYTES) {
          runs.add(request(requested, Math.min(RUN_BYTES, range.end() - requested)));
        }
        ByteString run =
            at == range.offset()
                ? read(at, (int) Math.min(PIECE_BYTES, range.length()))
                : runs.remove().await();
        for (int from = 0; from < run.size(); from += PIECE_BYTES) {
          sink.accept(at + from, run.substring(from, Math.min(run.size(), from + PIECE_BYTES)));
        }
        at += run.size();
      }
    }

    private Background<ByteString> request(long offset, long length) {
      return Background.start(() -> fetch(offset, (int) length));
    }

    private Background<ReadDirectoryResponse> page(ByteString after) {
      int smallBytes = wantsContent && depth < MAX_DEPTH_WITH_CONTENT ? SMALL_FILE_BYTES : 0;
      return Background.start(() -> session.list(attributes.getInode(), after, smallBytes));
    }

    boolean needsRequest() {
      return Modes.isDirectory(attributes)
          || (wantsContent
              && content == null
              && Modes.isRegular(attributes)
              && attributes.getSizeBytes() > 0
              && isDense());
    }

    void prefetch() {
      if (Modes.isDirectory(attributes)) {
        firstPage = page(ByteString.EMPTY);
      } else {
        firstPiece = request(0, Math.min(PIECE_BYTES, attributes.getSizeBytes()));
      }
    }

    boolean isPrefetched() {
      return firstPage != null || firstPiece != null;
    }

    @Override
    public Listing list() {
      Pages pages = new Pages(this, firstPage == null ? page(ByteString.EMPTY) : firstPage);
      firstPage = null;
      isUsed = true;
      return pages;
    }

    @Override
    public @Nullable TreeFile child(ByteString childName) {
      Attributes found = session.lookup(attributes.getInode(), childName);
      return found == null ? null : new Node(childName, found, depth + 1);
    }
  }

  private final class Pages implements TreeFile.Listing {
    private final Node directory;
    private final Deque<Node> files = new ArrayDeque<>();

    /** Those of the files that need a request, and have not begun it. */
    private final Deque<Node> waiting = new ArrayDeque<>();

    private @Nullable Background<ReadDirectoryResponse> nextPage;
    private int prefetched;

    /** The last file that needed a request. While such files are skipped, none is prefetched. */
    private @Nullable Node last;

    Pages(Node directory, Background<ReadDirectoryResponse> first) {
      this.directory = directory;
      this.nextPage = first;
    }

    @Override
    public @Nullable TreeFile next() {
      if (files.isEmpty() && nextPage != null) {
        accept(nextPage.await());
      }
      Node file = files.poll();
      if (file != null && file.isPrefetched()) {
        prefetched--;
        ahead.release();
      } else if (file != null && file.needsRequest()) {
        waiting.remove();
      }
      boolean isWanted = last == null || last.isUsed;
      while (isWanted && prefetched < AHEAD && !waiting.isEmpty() && ahead.tryAcquire()) {
        waiting.remove().prefetch();
        prefetched++;
      }
      last = file != null && file.needsRequest() ? file : last;
      return file;
    }

    private void accept(ReadDirectoryResponse page) {
      for (DirectoryEntry entry : page.getEntriesList()) {
        Node file = new Node(entry.getName(), entry.getAttributes(), directory.depth + 1);
        file.content = page.getContentsMap().get(entry.getAttributes().getInode());
        files.add(file);
        if (file.needsRequest()) {
          waiting.add(file);
        }
      }
      nextPage = page.getMore() ? directory.page(files.getLast().name) : null;
    }

    @Override
    public void close() {
      ahead.release(prefetched);
      prefetched = 0;
    }
  }
}
