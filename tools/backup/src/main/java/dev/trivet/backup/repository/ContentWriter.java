package dev.trivet.backup.repository;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.archive.Compression;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.repository.Recipe;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Adds the metadata and extents of one backup to a locked repository. It stores them compressed:
 * small extents in packs, and what has cuts as {@link Fragments}. Thread-safe.
 */
public final class ContentWriter implements AutoCloseable {
  /** The cleaner leaves smaller files and blobs where they are. */
  public static final int MIN_FRAGMENT_BYTES = 1 << 10;

  private static final int SMALL_EXTENT_BYTES = 1 << 20;
  private static final int MAX_WARNINGS = 10;

  private final Repository repository;
  private final RepositoryLock lock;
  private final Catalog catalog;
  private final boolean compresses;
  private final AtomicLong unpackedBytes = new AtomicLong();

  /** The ids of the fragments that a thread has undertaken to store. */
  private final DiskMap newFragments = new DiskMap();

  /** By {@link StoredFile#keyOf}: content that was found damaged. */
  private final DiskMap damaged = new DiskMap();

  /** After it, content that other writes have relied on may never be stored. */
  private volatile @Nullable RuntimeException failure;

  /** Whether there are recipes that the catalog does not know. */
  private volatile boolean hasNewRecipes;

  @GuardedBy("this") private @Nullable ContentReader relisted;

  @GuardedBy("this") private List<PackFile.Frame> openPack = new ArrayList<>();

  @GuardedBy("this") private int openPackBytes;

  ContentWriter(Repository repository, RepositoryLock lock) {
    this.repository = repository;
    this.lock = lock;
    this.compresses = canCompress(repository.progress());
    this.catalog = Catalog.load(repository);
  }

  private static boolean canCompress(Progress progress) {
    try {
      Compression.loadZstd();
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

  /** False also if it lacks its mirror, or was found damaged. */
  public boolean has(MetadataFile file) {
    return isStored(StoredFile.of(file)) && catalog.hasMirror(StoredFile.of(file));
  }

  public boolean has(ExtentSize extent, int piece) {
    return isStored(StoredFile.piece(extent, piece));
  }

  private boolean isStored(StoredFile file) {
    if (catalog.has(file)) {
      return damaged.size() == 0 || !damaged.contains(StoredFile.keyOf(file.name()));
    }
    catalog.copiesOf(file.name()).forEach(copy -> noteDamage(file.name(), copy));
    return false;
  }

  private void noteDamage(String name, Copy copy) {
    if (damaged.add(StoredFile.keyOf(name)) && damaged.size() <= MAX_WARNINGS) {
      repository
          .progress()
          .note(
              "warning: the repository's file %s is damaged; this backup stores again what it needs of it. Run 'trivet backup verify'"
                  .formatted(copy.fileName(name)));
    }
  }

  public void write(MetadataFile file, byte[] payload) {
    write(file, payload, new int[0]);
  }

  /** A small extent may stay in memory until {@link #finish}. */
  public void write(ExtentSize extent, int piece, byte[] payload) {
    StoredFile file = StoredFile.piece(extent, piece);
    byte[] frame = seal(file.name(), payload);
    if (belongsInPack(file)) {
      writePack(add(new PackFile.Frame(extent.getId(), UnsafeByteOperations.unsafeWrap(frame))));
    } else {
      writeFile(file.name(), frame);
    }
  }

  /**
   * Stores a chunk without the fragments that the repository has.
   *
   * @param cuts the offsets at which the data of each file or blob begins and ends, ascending; none
   *     to store it whole
   */
  public void write(MetadataFile file, byte[] payload, int[] cuts) {
    StoredFile stored = StoredFile.of(file);
    boolean hasRecipe;
    if (isStored(stored)) {
      hasRecipe = !catalog.hasCopy(stored);
    } else {
      hasRecipe = writeInFragments(stored, payload, cuts);
      if (!hasRecipe) {
        writeFile(stored.name(), seal(stored.name(), payload));
      }
    }
    writeMirror(stored.name(), hasRecipe ? withoutData(payload, cuts) : payload);
  }

  /** Data is stored once, as a fragment. Its zeros take almost no space in a compressed mirror. */
  private static byte[] withoutData(byte[] chunk, int[] cuts) {
    byte[] rows = chunk.clone();
    for (int at = 0; at + 1 < cuts.length; at += 2) {
      Arrays.fill(rows, cuts[at], cuts[at + 1], (byte) 0);
    }
    return rows;
  }

  private void writeMirror(String name, byte[] payload) {
    byte[] frame = seal(name, payload);
    lock.requireHeld();
    repository.put(Mirror.of(name), frame);
    catalog.addMirror(name, frame.length);
    unpackedBytes.addAndGet(frame.length);
  }

  /** The same for a piece of an extent. */
  public void write(ExtentSize extent, int piece, byte[] payload, int[] cuts) {
    if (!writeInFragments(StoredFile.piece(extent, piece), payload, cuts)) {
      write(extent, piece, payload);
    }
  }

  /** Returns false if the payload is to be stored whole. */
  private boolean writeInFragments(StoredFile file, byte[] payload, int[] cuts) {
    if (cuts.length == 0 || payload.length > StoredFile.PIECE_BYTES) {
      return false;
    }
    try {
      List<PackFile.Frame> frames = new ArrayList<>();
      Recipe recipe = Fragments.split(file, payload, cuts, bytes -> storeFragment(bytes, frames));
      if (recipe == null) {
        return false;
      }
      addAll(frames).forEach(this::writePack);
      lock.requireHeld();
      catalog.recipes().write(recipe);
      hasNewRecipes = true;
      return true;
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    }
  }

  /** Returns its id. The frame of a small new one is left to the caller. */
  private ByteString storeFragment(byte[] bytes, List<PackFile.Frame> frames) {
    ByteString id = Fragments.idOf(repository.envelope(), bytes);
    StoredFile file = Fragments.fileOf(id, bytes.length);
    if (!isStored(file) && newFragments.add(id)) {
      byte[] frame = seal(file.name(), bytes);
      if (belongsInPack(file)) {
        frames.add(new PackFile.Frame(id, UnsafeByteOperations.unsafeWrap(frame)));
      } else {
        writeFile(file.name(), frame);
      }
    }
    return id;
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

  /** Keeps the frames together, so that one request reads them. Returns the full packs. */
  private synchronized List<List<PackFile.Frame>> addAll(List<PackFile.Frame> frames) {
    return frames.stream().map(this::add).filter(full -> !full.isEmpty()).toList();
  }

  private synchronized List<PackFile.Frame> takePack() {
    List<PackFile.Frame> frames = openPack;
    openPack = new ArrayList<>();
    openPackBytes = 0;
    return frames;
  }

  private void writePack(List<PackFile.Frame> frames) {
    if (frames.isEmpty()) {
      return;
    }
    try {
      lock.requireHeld();
      var _ = catalog.packs().write(frames);
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    }
  }

  /** Reads metadata that this or an earlier backup wrote. */
  public byte[] read(MetadataFile file) {
    return hasNewRecipes && !catalog.has(StoredFile.of(file))
        ? relisted().read(file)
        : new ContentReader(repository, catalog, this::noteDamage).read(file);
  }

  /** A reader that knows all that was written before the first call. */
  private synchronized ContentReader relisted() {
    if (relisted == null) {
      writePack(takePack());
      catalog.recipes().flush();
      repository.storage().sync();
      relisted = repository.reader();
    }
    return relisted;
  }

  /**
   * Writes what is still in memory, and returns the size of all files written. It fails if any
   * earlier write has failed.
   */
  public long finish() {
    RuntimeException earlier = failure;
    if (earlier != null) {
      throw earlier;
    }
    writePack(takePack());
    catalog.recipes().flush();
    catalog.packs().extendIndex();
    return unpackedBytes.get() + catalog.packs().writtenBytes() + catalog.recipes().writtenBytes();
  }

  @Override
  public synchronized void close() {
    if (relisted != null) {
      relisted.close();
    }
    damaged.close();
    newFragments.close();
    catalog.close();
  }
}
