package dev.trivet.cli.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.common.base.Splitter;
import dev.trivet.localio.PendingFiles;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.tree.PrintedNames;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;

/** {@link PrintedNames} for the names of the {@code java.nio} provider. */
final class FileNames {

  private FileNames() {}

  /** For formats that can hold any text. */
  static String asText(String name) {
    return PrintedNames.asText(NameCodec.encode(name));
  }

  /** A name must not control the terminal. */
  static String printable(String name) {
    return PrintedNames.printable(asText(name));
  }

  /** Each name is taken literally, unless only the name that its escapes stand for exists. */
  static Path resolve(FileSystem volume, String path) throws IOException {
    Path resolved = volume.getPath("/");
    for (String name : Splitter.on('/').omitEmptyStrings().split(path)) {
      Path literal = resolved.resolve(name);
      Path unescaped = resolved.resolve(unescaped(name));
      resolved =
          !literal.equals(unescaped) && !exists(literal) && exists(unescaped) ? unescaped : literal;
    }
    return resolved;
  }

  static String unescaped(String name) {
    return NameCodec.decode(PrintedNames.unescaped(NameCodec.encode(name)));
  }

  private static boolean exists(Path path) throws IOException {
    return PendingFiles.find(path, NOFOLLOW_LINKS) != null;
  }
}
