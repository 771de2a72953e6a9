package dev.trivet.cli.files;

import com.google.common.base.CharMatcher;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.nio.internal.Glob;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.posix.Modes;
import dev.trivet.proto.cli.VolumeFile;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeWalk;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "ls",
    description = "List a directory or a file. The volume may be mounted.",
    footer = {
      "With --repo, SNAPSHOT may be a backup's ID, which is read without a cluster.",
      "The last name may be a quoted pattern, such as '*.conf'; -r finds it at any depth.",
      "-o value prints the paths.",
      "Example: trivet volume files ls data@before-upgrade:/config"
    })
final class FilesLsCommand extends ClientAction {
  private static final int PAGE_ROWS = 1000;
  private static final CharMatcher WILDCARDS = CharMatcher.anyOf("*?[{");

  @Mixin private final RepositoryOptions backups = new RepositoryOptions();

  @Parameters(paramLabel = "VOLUME[@SNAPSHOT][:PATH]", description = "What to list.")
  private String argument = "";

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "List subdirectories too.")
  private boolean isRecursive;

  private final Table table = new Table("TYPE", "MODE", "OWNER", "SIZE", "MODIFIED", "PATH");
  private long rows;

  @Override
  protected void run() throws IOException {
    FileAddress address = FileAddress.parse(argument);
    OpenVolumes.use(
        connection,
        backups,
        volumes -> list(volumes.root(address.volume(), /* wantsContent= */ false), address.path()));
    if (!output.isJson() && !output.isValue()) {
      table.flush(output);
    }
  }

  /** A name is a pattern only if no file has it. */
  private void list(TreeFile root, String path) throws IOException {
    boolean isInside = path.endsWith("/");
    FoundFile start;
    try {
      start = FoundFile.at(root, path, /* follows= */ isInside);
    } catch (TrivetException e) {
      int nameStart = path.lastIndexOf('/') + 1;
      if (e.code() != ErrorCode.NO_ENTRY || !WILDCARDS.matchesAnyOf(path.substring(nameStart))) {
        throw e;
      }
      Predicate<String> pattern = patternOf(path.substring(nameStart));
      FoundFile directory = FoundFile.at(root, path.substring(0, nameStart), /* follows= */ true);
      if (list(directory.file(), directory.path(), pattern) == 0) {
        throw ErrorCode.NO_ENTRY.exception("no file matches " + path, e);
      }
      return;
    }
    var _ = list(start.file(), isInside ? start.realPath() : start.path(), _ -> true);
  }

  private static Predicate<String> patternOf(String text) {
    try {
      return Glob.compile(text).asMatchPredicate();
    } catch (PatternSyntaxException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + text + "' is not a valid pattern: " + e.getDescription(), e);
    }
  }

  /** Returns how many files it has shown. */
  private long list(TreeFile start, String path, Predicate<String> isWanted) throws IOException {
    long count = 0;
    try (TreeWalk walk = new TreeWalk(start)) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        if (entry.isRoot() && entry.isDirectory()) {
          continue;
        }
        if (!isRecursive) {
          walk.skipContent();
        }
        if (isWanted.test(NameCodec.decode(entry.file().name()))) {
          VolumeFile file = describe(FoundFile.pathOf(path, entry.path()), entry.attributes());
          output.show(() -> file, () -> List.of(file.getPath()), () -> addRow(file));
          count++;
        }
      }
    }
    return count;
  }

  static VolumeFile describe(String path, Attributes file) {
    String type =
        switch (Modes.type(file)) {
          case Modes.REGULAR -> "file";
          case Modes.DIRECTORY -> "directory";
          case Modes.SYMBOLIC_LINK -> "link";
          default -> "other";
        };
    return VolumeFile.newBuilder()
        .setPath(FileNames.asText(path))
        .setType(type)
        .setMode("%04o".formatted(file.getMode() & Modes.PERMISSION_BITS))
        .setUid(file.getUid())
        .setGid(file.getGid())
        .setSizeBytes(file.getSizeBytes())
        .setModifiedMillis(Math.floorDiv(file.getModifyTimeNanos(), 1_000_000))
        .setLinkTarget(FileNames.asText(NameCodec.decode(file.getSymlinkTarget())))
        .build();
  }

  private void addRow(VolumeFile file) {
    String name =
        file.getPath() + (file.getLinkTarget().isEmpty() ? "" : " -> " + file.getLinkTarget());
    table.row(
        file.getType(),
        file.getMode(),
        Integer.toUnsignedString(file.getUid()) + ":" + Integer.toUnsignedString(file.getGid()),
        ByteSize.format(file.getSizeBytes()),
        Output.time(file.getModifiedMillis()),
        FileNames.printable(name));
    if (++rows % PAGE_ROWS == 0) {
      table.flush(output);
    }
  }
}
