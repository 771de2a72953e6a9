package dev.trivet.cli.objects;

import dev.trivet.common.Digests;
import dev.trivet.localio.DistinctNames;
import dev.trivet.proto.blobs.Manifest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** A directory whose files are named by relative keys. Links below it are never followed. */
record LocalTree(Path root) {
  /** The root itself may be a link, and need not exist. */
  static LocalTree at(Path directory) throws IOException {
    return new LocalTree(
        Files.exists(directory) ? directory.toRealPath() : directory.toAbsolutePath());
  }

  /**
   * Visits everything but directories, in no order.
   *
   * @param isExcluded tests a key; what is below an excluded one is not read
   * @param onError gets what cannot be read or named
   */
  void walk(
      Predicate<String> isExcluded,
      BiConsumer<String, BasicFileAttributes> visitor,
      BiConsumer<String, IOException> onError)
      throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return !directory.equals(root) && isExcluded.test(root.relativize(directory).toString())
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String key = root.relativize(file).toString();
            if (isExcluded.test(key)) {
              return FileVisitResult.CONTINUE;
            }
            if (isNameOf(key, file)) {
              visitor.accept(key, attributes);
            } else {
              onError.accept(key, new IOException("its name is not valid in this locale"));
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure) {
            String key = root.relativize(file).toString();
            if (key.isEmpty() || !isExcluded.test(key)) {
              onError.accept(key, failure);
            }
            return FileVisitResult.CONTINUE;
          }
        });
  }

  private boolean isNameOf(String key, Path file) {
    try {
      return root.resolve(key).equals(file);
    } catch (InvalidPathException _) {
      return false;
    }
  }

  /**
   * The path of a key, which is always below the root.
   *
   * @throws IOException if the key is not a plain relative path, or leads to or through a link or a
   *     special file
   */
  Path resolve(String key) throws IOException {
    Path path = root;
    for (String name : key.split("/", -1)) {
      path = child(path, name);
      if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)
          && !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
          && !Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
        throw new IOException(path + " is a link or a special file");
      }
    }
    return path;
  }

  private static Path child(Path directory, String name) throws IOException {
    if (name.isEmpty() || name.equals(".") || name.equals("..")) {
      throw new IOException("the key has an empty, '.' or '..' segment");
    }
    try {
      return directory.resolve(name);
    } catch (InvalidPathException e) {
      throw new IOException("the key is not a valid file name", e);
    }
  }

  /** Claims each name of a key. Throws if the disk takes one for another that is claimed. */
  void claim(String key, DistinctNames names) throws IOException {
    Path path = root;
    for (String name : key.split("/", -1)) {
      path = child(path, name);
      names.claim(path);
    }
  }

  /** Whether the file of a key has been claimed, perhaps in another spelling. */
  boolean isClaimed(String key, DistinctNames names) throws IOException {
    Path path = root;
    for (String name : key.split("/", -1)) {
      path = names.claimedAs(child(path, name));
      if (path == null) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a file has an object's content. A multipart object may have no digest of its whole
   * content; it then counts as equal if the file has its size and its time, which a download gives
   * the file.
   */
  static boolean hasContentOf(Path file, Manifest object) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) != object.getSizeBytes()) {
      return false;
    }
    if (!object.getSha256().isEmpty()) {
      return Arrays.equals(digest(file, Digests.sha256()), object.getSha256().toByteArray());
    }
    if (object.getPartCount() == 0) {
      return HexFormat.of().formatHex(digest(file, Digests.md5())).equals(object.getEtag());
    }
    return Files.getLastModifiedTime(file).toMillis() == object.getModifiedMillis();
  }

  private static byte[] digest(Path file, MessageDigest digest) throws IOException {
    Files.copy(file, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
    return digest.digest();
  }
}
