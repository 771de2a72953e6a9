package dev.trivet.cli.internal.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import dev.trivet.nio.internal.VolumeProvider;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.URLDecoder;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads and makes symbolic links with their exact targets. A {@link Path} that is made from text
 * has no final or repeated slash, and {@code sub/} does not mean the same as {@code sub}.
 */
final class Links {
  private Links() {}

  static ByteString read(Path link) throws IOException {
    Path target = Files.readSymbolicLink(link);
    return isLocal(link) ? bytesOf(target) : VolumeProvider.bytesOfLinkTarget(target);
  }

  static void create(Path link, ByteString target) throws IOException {
    if (!isLocal(link)) {
      Files.createSymbolicLink(link, VolumeProvider.linkTarget(link.getFileSystem(), target));
    } else if (!symlink(target, bytesOf(link))) {
      // Java cannot tell the reason from the error number, so it tries for itself.
      Files.delete(Files.createSymbolicLink(link, Path.of(".")));
      throw new FileSystemException(link.toString(), null, "the link's target is not valid here");
    }
  }

  private static boolean isLocal(Path path) {
    return path.getFileSystem().equals(FileSystems.getDefault());
  }

  /** Only the URI of a local path has its bytes in any encoding. It adds a slash to a directory. */
  private static ByteString bytesOf(Path local) {
    String escaped = Path.of("/").resolve(local).toUri().getRawPath().replace("+", "%2B");
    String text = URLDecoder.decode(escaped, ISO_8859_1);
    int start = local.isAbsolute() ? 0 : 1;
    boolean hasExtraSlash = text.endsWith("/") && !local.toString().endsWith("/");
    return ByteString.copyFrom(
        text.substring(start, text.length() - (hasExtraSlash ? 1 : 0)), ISO_8859_1);
  }

  @SuppressWarnings("restricted") // The descriptor is that of symlink(2).
  private static boolean symlink(ByteString target, ByteString link) {
    Linker linker = Linker.nativeLinker();
    MethodHandle symlink =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("symlink"),
            FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
    try (Arena arena = Arena.ofConfined()) {
      return (int) symlink.invokeExact(terminated(arena, target), terminated(arena, link)) == 0;
    } catch (Throwable e) {
      Throwables.throwIfUnchecked(e);
      throw new IllegalStateException(e);
    }
  }

  private static MemorySegment terminated(Arena arena, ByteString text) {
    return arena.allocateFrom(
        JAVA_BYTE, text.concat(ByteString.copyFrom(new byte[1])).toByteArray());
  }
}
