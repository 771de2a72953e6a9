package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.trivet.archive.ArchiveEntry.Range;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.cli.ArchiveSummary;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes a volume or a snapshot as a tar archive, depth first and in the order of the names. */
public final class VolumeExport {
  private static final long READ_BYTES = 4 << 20;

  /** Further holes of a file are written as zeros, which keeps its map importable. */
  private static final int MAX_RANGES = 200_000;

  private final FileSession session;
  private final TarWriter tar;
  private final Consumer<String> warnings;
  private final ArchiveSummary.Builder summary = ArchiveSummary.newBuilder();

  /** The first paths of files that have several names, by inode. */
  private final DiskMap linked;

  private VolumeExport(
      FileSession session, DiskMap linked, OutputStream out, Consumer<String> warnings) {
    this.linked = linked;
    this.session = session;
    this.tar = new TarWriter(out);
    this.warnings = warnings;
  }

  /**
   * Writes the archive. After a failure it has no end marker.
   *
   * @param source VOLUME or VOLUME@SNAPSHOT
   * @param warnings gets a warning for each socket, which tar cannot store
   */
  public static ArchiveSummary write(
      TrivetClient client, String source, OutputStream out, Consumer<String> warnings)
      throws IOException {
    var _ = client.cluster().requireSupported();
    String name = source.contains("@") ? source : source + "@now";
    try (FileSession session = FileSession.open(client, name, "trivet volume export");
        DiskMap linked = new DiskMap()) {
      VolumeExport export = new VolumeExport(session, linked, out, warnings);
      export.walk();
      return export.summary.build();
    }
  }

  private void walk() throws IOException {
    write("./", session.attributes(FileSession.ROOT));
    Deque<Listing> open = new ArrayDeque<>(List.of(new Listing("./", FileSession.ROOT)));
    while (!open.isEmpty()) {
      DirectoryEntry entry = open.getFirst().next();
      if (entry == null) {
        open.pop();
        continue;
      }
      String path = open.getFirst().path + entry.getName().toString(ISO_8859_1);
      Attributes attributes = entry.getAttributes();
      switch (ArchiveEntry.type(attributes)) {
        case Modes.DIRECTORY -> {
          write(path + "/", attributes);
          open.push(new Listing(path + "/", attributes.getInode()));
        }
        case Modes.SOCKET ->
            warnings.accept("the socket " + ArchiveEntry.quoted(path) + " is left out");
        default -> write(path, attributes);
      }
    }
    tar.finish();
  }

  private void write(String path, Attributes attributes) throws IOException {
    long inode = attributes.getInode();
    try {
      String first = earlierPath(path, attributes);
      boolean hasXattrs = first.isEmpty() && attributes.getXattrBytes() > 0;
      boolean hasData = first.isEmpty() && ArchiveEntry.type(attributes) == Modes.REGULAR;
      tar.write(
          new ArchiveEntry(
              path,
              attributes,
              first,
              hasXattrs ? session.xattrs(inode) : List.of(),
              hasData ? data(attributes) : List.of()),
          (range, out) -> copy(inode, range, out));
    } catch (TrivetException e) {
      throw e.code()
          .exception("cannot export " + ArchiveEntry.quoted(path) + ": " + e.getMessage(), e);
    }
    summary.setEntries(summary.getEntries() + 1);
  }

  /** The path under which this file was written before; empty if it was not. */
  private String earlierPath(String path, Attributes attributes) {
    if (attributes.getLinks() < 2 || ArchiveEntry.type(attributes) == Modes.DIRECTORY) {
      return "";
    }
    ByteString known =
        linked.update(
            DiskMap.bytes(attributes.getInode()),
            first -> first == null ? ArchiveEntry.bytes(path) : first);
    return known == null ? "" : known.toString(ISO_8859_1);
  }

  /** The ranges that hold data, widened to whole blocks. */
  private List<Range> data(Attributes file) {
    long size = file.getSizeBytes();
    // Reserved space counts as stored, and may lie beyond the end of a file with holes.
    if (file.getStoredBytes() == size && file.getReservedEnd() <= size) {
      return List.of(new Range(0, size));
    }
    List<Range> ranges = new ArrayList<>();
    long start = session.seek(file.getInode(), 0, false);
    while (start < size) {
      long hole = ranges.size() < MAX_RANGES ? session.seek(file.getInode(), start, true) : size;
      long from = start - start % TarWriter.BLOCK_BYTES;
      long to = Math.min(size, Math.ceilDiv(hole, TarWriter.BLOCK_BYTES) * TarWriter.BLOCK_BYTES);
      if (!ranges.isEmpty() && ranges.getLast().end() == from) {
        from = ranges.removeLast().offset();
      }
      ranges.add(new Range(from, to - from));
      start = to < size ? session.seek(file.getInode(), to, false) : size;
    }
    return ranges;
  }

  private void copy(long inode, Range range, OutputStream out) throws IOException {
    for (long at = range.offset(); at < range.end(); at += READ_BYTES) {
      session.read(inode, at, Math.min(READ_BYTES, range.end() - at)).writeTo(out);
    }
    summary.setDataBytes(summary.getDataBytes() + range.length());
  }

  /** A directory that is being written. */
  private final class Listing {
    final String path;
    private final long inode;
    private final Deque<DirectoryEntry> page = new ArrayDeque<>();
    private ByteString after = ByteString.EMPTY;
    private boolean hasMore = true;

    Listing(String path, long inode) {
      this.path = path;
      this.inode = inode;
    }

    @Nullable DirectoryEntry next() {
      if (page.isEmpty() && hasMore) {
        ReadDirectoryResponse response = session.list(inode, after);
        page.addAll(response.getEntriesList());
        hasMore = response.getMore();
        after = page.isEmpty() ? after : page.getLast().getName();
      }
      return page.poll();
    }
  }
}
