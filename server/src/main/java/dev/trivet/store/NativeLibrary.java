package dev.trivet.store;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. A distribution has it unpacked in {@code native} next to the jar.
 * Otherwise RocksDB unpacks 15 MB into the temporary directory at every start, and a killed process
 * leaves them there.
 *
 * <p>A node loads it while its arguments are parsed.
 */
public final class NativeLibrary {
  private static final String JAR = "rocksdbjni-";

  private NativeLibrary() {}

  /**
   * Starts loading the library on a separate thread, which takes a tenth of a second. For a process
   * that will open a store and has other work to do first.
   */
  public static void loadAhead() {
    var _ = Thread.ofPlatform().daemon().name("native-library").start(NativeLibrary::tryToLoad);
  }

  private static void tryToLoad() {
    try {
      load();
    } catch (RuntimeException | UnsatisfiedLinkError _) {
      // Opening a store hits the same error and reports it.
    }
  }

  static void load() {
    Path unpacked = unpacked(System.getProperty("java.class.path", ""));
    if (unpacked == null) {
      RocksDB.loadLibrary();
    } else {
      RocksDB.loadLibrary(List.of(unpacked.toString()));
    }
  }

  /**
   * Finds the library's directory through the class path. The classes cannot be used for this,
   * because those loaded from an AOT cache have no code source.
   */
  static @Nullable Path unpacked(String classPath) {
    for (String entry : classPath.split(File.pathSeparator, -1)) {
      Path jar = Path.of(entry);
      if (String.valueOf(jar.getFileName()).startsWith(JAR)) {
        Path directory = jar.resolveSibling("native");
        return Files.isDirectory(directory) ? directory : null;
      }
    }
    return null;
  }
}
