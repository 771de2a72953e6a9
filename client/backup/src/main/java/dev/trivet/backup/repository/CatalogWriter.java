package dev.trivet.backup.repository;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.backup.internal.ContentWriter;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Stores content in the repository's format: in format 2 compressed, and small extents in packs.
 */
final class CatalogWriter implements ContentWriter {
  private static final int SMALL_EXTENT_BYTES = 1 << 20;

  private final Repository repository;
  private final RepositoryLock lock;
  private final Catalog catalog;
  private final boolean hasFormat2;
  private final boolean compresses;
  private final AtomicLong unpackedBytes = new AtomicLong();

  @GuardedBy("this") private List<PackFile.Frame> openPack = new ArrayList<>();

  @GuardedBy("this") private int openPackBytes;

  CatalogWriter(Repository repository, RepositoryLock lock) {
    this.repository = repository;
    this.lock = lock;
    this.hasFormat2 = repository.hasFormat2();
    this.compresses = hasFormat2 && canCompress(repository.progress());
    this.catalog = Catalog.load(repository);
  }

  private static boolean canCompress(Progress progress) {
    try {
      Encoding.loadZstd();
      return true;
    } catch (TrivetException e) {
      progress.note("warning: this backup is not compressed: " + e.getMessage());
      return false;
    }
  }

  /** Whether this is the only piece of a small extent. */
  static boolean belongsInPack(StoredFile file) {
    return file.name().endsWith(".0") && file.sizeBytes() < SMALL_EXTENT_BYTES;
  }

  @Override
  public boolean splitsIndex() {
    return hasFormat2;
  }

  @Override
  public boolean has(MetadataFile file) {
    return catalog.has(StoredFile.of(file));
  }

  @Override
  public boolean has(ExtentSize extent, int piece) {
    return catalog.has(StoredFile.piece(extent, piece));
  }

  @Override
  public void write(MetadataFile file, byte[] payload) {
    String name = StoredFile.of(file).name();
    writeFile(name, seal(name, payload));
  }

  @Override
  public void write(ExtentSize extent, int piece, byte[] payload) {
    StoredFile file = StoredFile.piece(extent, piece);
    byte[] frame = seal(file.name(), payload);
    if (hasFormat2 && belongsInPack(file)) {
      writePack(add(new PackFile.Frame(extent.getId(), UnsafeByteOperations.unsafeWrap(frame))));
    } else {
      writeFile(file.name(), frame);
    }
  }

  private byte[] seal(String name, byte[] payload) {
    return compresses
        ? repository.envelope().sealCompressed(name, payload)
        : repository.envelope().seal(name, payload);
  }

  private void writeFile(String name, byte[] frame) {
    lock.requireHeld();
    Copy copy =
        Copy.inFile(Envelope.formatOf(frame) == Envelope.FORMAT_1 ? 0 : frame.length, frame.length);
    repository.put(copy.fileName(name), frame);
    catalog.add(name, copy);
    unpackedBytes.addAndGet(frame.length);
  }

  /**
   * Returns the frames of the pack that had no room for this one, if any, for the caller to write.
   */
  private synchronized List<PackFile.Frame> add(PackFile.Frame frame) {
    boolean fits =
        openPack.size() < PackFile.MAX_EXTENTS
            && openPackBytes + frame.bytes().size() <= PackFile.MAX_BYTES;
    List<PackFile.Frame> full = fits ? List.of() : takePack();
    openPack.add(frame);
    openPackBytes += frame.bytes().size();
    return full;
  }

  private synchronized List<PackFile.Frame> takePack() {
    List<PackFile.Frame> frames = openPack;
    openPack = new ArrayList<>();
    openPackBytes = 0;
    return frames;
  }

  private void writePack(List<PackFile.Frame> frames) {
    if (!frames.isEmpty()) {
      lock.requireHeld();
      var _ = catalog.packs().write(frames);
    }
  }

  @Override
  public byte[] read(MetadataFile file) {
    return new CatalogReader(repository, catalog).read(file);
  }

  @Override
  public long finish() {
    writePack(takePack());
    catalog.packs().extendIndex();
    return unpackedBytes.get() + catalog.packs().writtenBytes();
  }

  @Override
  public void close() {
    catalog.close();
  }
}
