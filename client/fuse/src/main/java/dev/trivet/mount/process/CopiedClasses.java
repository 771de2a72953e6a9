package dev.trivet.mount.process;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of the jars that a child needs, for a class loader whose own are not plain files, such as
 * that of a Spring Boot jar. Either process may be killed, so both remove them when the mount ends.
 */
final class CopiedClasses {
  private static final Logger LOG = LoggerFactory.getLogger(CopiedClasses.class);

  /** In the child's environment: the directory of the copies. */
  static final String VARIABLE = "TRIVET_MOUNT_COPIED_CLASSES";

  /** A jar is copied if one of its entries begins with one of these. */
  private static final List<String> NEEDED =
      List.of(
          "dev/trivet/",
          "com/google/common/",
          "com/google/gson/",
          "com/google/protobuf/",
          "com/google/rpc/",
          "io/grpc/",
          "io/netty/",
          "io/perfmark/",
          "io/prometheus/metrics/",
          "org/conscrypt/",
          "org/slf4j/",
          "META-INF/native/libnetty");

  private CopiedClasses() {}

  /** Returns the class path, in the loader's order; empty if no jar has the main class. */
  static List<String> copy(ClassLoader loader, String mainClass, Path directory)
      throws IOException {
    List<String> copies = new ArrayList<>();
    boolean hasMain = false;
    for (URL manifest : Collections.list(loader.getResources(JarFile.MANIFEST_NAME))) {
      if (manifest.openConnection() instanceof JarURLConnection connection) {
        // A cached file may be the one from which the loader reads.
        connection.setUseCaches(false);
        try (JarFile jar = connection.getJarFile()) {
          List<JarEntry> entries = Collections.list(jar.entries());
          if (entries.stream().anyMatch(CopiedClasses::isNeeded)) {
            Path copy = directory.resolve(copies.size() + ".jar");
            write(jar, entries, copy);
            copies.add(copy.toString());
            hasMain |= jar.getEntry(mainClass.replace('.', '/') + ".class") != null;
          }
        }
      }
    }
    return hasMain ? copies : List.of();
  }

  private static boolean isNeeded(JarEntry entry) {
    return NEEDED.stream().anyMatch(entry.getName()::startsWith);
  }

  private static void write(JarFile jar, List<JarEntry> entries, Path copy) throws IOException {
    Set<String> written = new HashSet<>();
    try (ZipOutputStream out =
        new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(copy)))) {
      out.setLevel(Deflater.BEST_SPEED);
      for (JarEntry entry : entries) {
        if (!entry.isDirectory() && written.add(entry.getName())) {
          out.putNextEntry(new ZipEntry(entry.getName()));
          try (InputStream in = jar.getInputStream(entry)) {
            in.transferTo(out);
          }
        }
      }
    }
  }

  /** Removes the copies that a child's environment names, if any. */
  static void remove(Map<String, String> environment) {
    String directory = environment.get(VARIABLE);
    if (directory != null) {
      remove(Path.of(directory));
    }
  }

  static void remove(Path directory) {
    try (DirectoryStream<Path> copies = Files.newDirectoryStream(directory, "[0-9]*.jar")) {
      for (Path copy : copies) {
        Files.deleteIfExists(copy);
      }
      Files.delete(directory);
    } catch (NoSuchFileException _) {
      // The other process has removed them.
    } catch (IOException e) {
      LOG.warn("failed to remove {}", directory, e);
    }
  }
}
