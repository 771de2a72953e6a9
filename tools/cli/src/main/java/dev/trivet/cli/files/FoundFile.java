package dev.trivet.cli.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Splitter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.posix.Modes;
import dev.trivet.tree.Range;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The file that a typed path leads to, in a volume, a snapshot or a backup. Symbolic links are
 * resolved within that tree.
 *
 * @param path as it was typed, without redundant slashes and with its escapes decoded
 * @param realPath without links, "." and ".."
 */
record FoundFile(TreeFile file, String path, String realPath) {
  /** The same limit as in Linux. */
  private static final int MAX_LINKS = 40;

  /**
   * Each name is taken literally, unless only the name that its escapes stand for exists.
   *
   * @param follows whether a link at the end of the path is followed
   * @throws TrivetException NO_ENTRY or NOT_A_DIRECTORY
   */
  static FoundFile at(TreeFile root, String path, boolean follows) throws IOException {
    Position position = new Position(root, path);
    List<String> names = new ArrayList<>(Splitter.on('/').omitEmptyStrings().splitToList(path));
    for (int i = 0; i < names.size(); i++) {
      String literal = names.get(i);
      String unescaped = FileNames.unescaped(literal);
      if (!literal.equals(unescaped) && !position.has(literal) && position.has(unescaped)) {
        names.set(i, unescaped);
      }
      position.move(names.get(i), follows || i < names.size() - 1);
    }
    return new FoundFile(
        position.files.getLast(),
        "/" + String.join("/", names),
        position.files.stream()
            .skip(1)
            .map(file -> NameCodec.decode(file.name()))
            .collect(Collectors.joining("/", "/", "")));
  }

  /**
   * The path of a {@link TreeEntry} that a typed path leads to, whose last names need not exist. A
   * link at its end is followed.
   */
  static String placeOf(TreeFile root, String path) throws IOException {
    List<String> names = Splitter.on('/').omitEmptyStrings().splitToList(path);
    for (int count = names.size(); ; count--) {
      try {
        List<String> real = new ArrayList<>(List.of(TreeEntry.ROOT));
        Splitter.on('/')
            .omitEmptyStrings()
            .split(
                at(root, "/" + String.join("/", names.subList(0, count)), /* follows= */ true)
                    .realPath())
            .forEach(real::add);
        names.subList(count, names.size()).stream()
            .filter(name -> !name.equals("."))
            .forEach(real::add);
        if (real.contains("..")) {
          throw ErrorCode.NO_ENTRY.exception("no such file: " + path);
        }
        return NameCodec.encode(String.join("/", real)).toString(ISO_8859_1);
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.NO_ENTRY || count == 0) {
          throw e;
        }
      }
    }
  }

  boolean isDirectory() {
    return Modes.isDirectory(file.attributes());
  }

  /** The last name of the path; empty for the root. */
  String name() {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** The path in the volume of an entry in a walk that began at a path. */
  static String pathOf(String start, String entry) {
    String below = NameCodec.decode(TreeEntry.bytes(entry.substring(1)));
    return start.equals("/") && !below.isEmpty() ? below : start + below;
  }

  /** Writes a regular file, with zeros for its holes. */
  void writeTo(OutputStream out) throws IOException {
    if (!Modes.isRegular(file.attributes())) {
      throw isDirectory()
          ? ErrorCode.IS_A_DIRECTORY.exception(path + " is a directory")
          : ErrorCode.INVALID_ARGUMENT.exception(path + " is not a regular file");
    }
    file.copyTo(new Range(0, file.attributes().getSizeBytes()), (_, bytes) -> bytes.writeTo(out));
  }

  private static final class Position {
    /** From the root to the present file. */
    final List<TreeFile> files = new ArrayList<>();

    private final String path;
    private int links;

    Position(TreeFile root, String path) {
      files.add(root);
      this.path = path;
    }

    private TreeFile directory() {
      if (!Modes.isDirectory(files.getLast().attributes())) {
        throw ErrorCode.NOT_A_DIRECTORY.exception(path + ": not a directory");
      }
      return files.getLast();
    }

    boolean has(String name) throws IOException {
      return directory().child(NameCodec.encode(name)) != null;
    }

    void move(String name, boolean follows) throws IOException {
      TreeFile directory = directory();
      if (name.equals(".") || name.equals("..")) {
        if (name.equals("..") && files.size() > 1) {
          files.removeLast();
        }
        return;
      }
      TreeFile file = directory.child(NameCodec.encode(name));
      if (file == null) {
        throw ErrorCode.NO_ENTRY.exception("no such file: " + path);
      }
      if (!follows || Modes.type(file.attributes()) != Modes.SYMBOLIC_LINK) {
        files.add(file);
        return;
      }
      if (++links > MAX_LINKS) {
        throw ErrorCode.NO_ENTRY.exception(path + ": symbolic links form a loop");
      }
      String target = NameCodec.decode(file.attributes().getSymlinkTarget());
      if (target.startsWith("/")) {
        files.subList(1, files.size()).clear();
      }
      for (String next : Splitter.on('/').omitEmptyStrings().split(target)) {
        move(next, /* follows= */ true);
      }
    }
  }
}
