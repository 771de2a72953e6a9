package dev.trivet.cli.files;

import com.google.protobuf.ByteString;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.ExcludeOption;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.PendingFiles;
import dev.trivet.posix.Modes;
import dev.trivet.proto.cli.TransferSummary;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.Keeps;
import dev.trivet.tree.LocalFile;
import dev.trivet.tree.PrintedNames;
import dev.trivet.tree.TolerantTarget;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeSource;
import dev.trivet.tree.TreeTarget;
import dev.trivet.tree.TreeWalk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "cp",
    description = "Copy files into, out of or between volumes.",
    footer = {
      "The source may be mounted. A target volume must be shared or not mounted.",
      "With --repo, SNAPSHOT may be a backup's ID, which is read without a cluster.",
      "Each file appears only when it is complete. Run the command again after an interruption.",
      "Exits with 7 if it has listed entries that it could not copy. -o value prints the number of entries.",
      "Example: trivet volume files cp -r ./site/. data:/www"
    })
final class FilesCpCommand extends ClientAction {
  private static final String STANDARD_STREAM = "-";

  @Mixin private final RepositoryOptions backups = new RepositoryOptions();

  @Parameters(
      arity = "2..*",
      paramLabel = "PATH",
      description =
          "The sources, then the target. Each is VOLUME[@SNAPSHOT]:PATH, a local path, or -"
              + " for standard input or output. DIRECTORY/. is what a directory contains.")
  private List<String> arguments = List.of();

  @Option(
      names = {"-r", "-R", "--recursive"},
      description = "Copy directories with all that they contain.")
  private boolean isRecursive;

  @Option(
      names = "--same-owner",
      description =
          "Give each copy the user, group and ACL of its source, as from a snapshot or backup into a volume.")
  private boolean keepsOwners;

  @Mixin private final ExcludeOption excludes = new ExcludeOption();

  private final TransferSummary.Builder copied = TransferSummary.newBuilder();

  /** Whether a socket, pipe or device was left out. */
  private boolean hasSkipped;

  private final Set<String> warned = new HashSet<>();

  /** An argument, and what it names. */
  private record Source(String argument, FoundFile found) {
    /** Empty if it stands for what a directory contains, or for standard input. */
    String name() {
      return Set.of(".", "..").contains(found.name()) ? "" : found.name();
    }

    boolean isOfSnapshot() {
      return FileAddress.isRemote(argument) && FileAddress.parse(argument).volume().contains("@");
    }
  }

  @Override
  protected void run() throws IOException {
    List<String> sources = arguments.subList(0, arguments.size() - 1);
    String target = arguments.getLast();
    if (arguments.contains("")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a path cannot be empty");
    }
    if (!FileAddress.isRemote(target) && !sources.stream().allMatch(FileAddress::isRemote)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the source or the target must be in a volume: write it as VOLUME:PATH");
    }
    if (target.equals(STANDARD_STREAM)) {
      new FilesCommand().print(connection, backups, sources);
      return;
    }
    if (!FileAddress.isRemote(target)) {
      ContainerFiles.requirePersistent(Path.of(target));
    }
    try (ProgressBar progress = new ProgressBar(output)) {
      OpenVolumes.use(connection, backups, volumes -> copyAll(volumes, sources, target, progress));
    }
    if (copied.getFailed() > 0) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              "the copy lacks "
                  + FilesCommand.entries(copied.getFailed())
                  + " or their attributes, as listed; all else is copied"),
          hasSkipped
              ? "'trivet volume export' and 'trivet volume import' also copy pipes and devices"
              : "remove the causes, or leave the entries out with --exclude");
    }
    TransferSummary summary = copied.build();
    output.result(
        summary,
        Long.toString(summary.getCopied()),
        "copied "
            + FilesCommand.entries(summary.getCopied())
            + " with "
            + summary.getCopiedBytes()
            + " bytes");
  }

  private void copyAll(OpenVolumes volumes, List<String> paths, String named, ProgressBar progress)
      throws IOException {
    // First the sources: to open one, the cluster would wait for the target's session to flush.
    List<Source> sources = findAll(volumes, paths, progress);
    boolean isRemote = FileAddress.isRemote(named);
    if (!isRemote && isDevice(Path.of(named)) && sources.size() == 1) {
      FoundFile source = sources.getFirst().found();
      try (OutputStream device = Files.newOutputStream(Path.of(named), StandardOpenOption.WRITE)) {
        source.writeTo(device);
      }
      copied.setCopied(1).setCopiedBytes(source.file().attributes().getSizeBytes());
      return;
    }
    Destination target =
        isRemote
            ? volumes.destination(FileAddress.parse(named))
            : Destination.OfPath.at(Path.of(named));
    int type = target.type();
    boolean isInto =
        named.endsWith("/")
            || paths.size() > 1
            || (type == Modes.DIRECTORY && !target.isUnfinished(paths.getFirst()));
    if (isInto && type != 0 && type != Modes.DIRECTORY) {
      throw ErrorCode.NOT_A_DIRECTORY.exception(named + " is not a directory");
    }
    if (isInto && paths.contains(STANDARD_STREAM)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "standard input must be the only source, and the target a file");
    }
    boolean isPutBack = sources.stream().anyMatch(Source::isOfSnapshot) && target.isInVolume();
    try {
      for (Source source : sources) {
        copy(source, target, isInto ? source.name() : "", keepsOf(source, isPutBack), progress);
      }
      target.finish();
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.QUOTA_EXCEEDED || e.code() == ErrorCode.NO_SPACE
          ? e.code().exception(FileAddress.parse(named).path() + ": " + e.getMessage(), e)
          : e;
    }
  }

  private static boolean isDevice(Path local) throws IOException {
    PosixFileAttributes found = PendingFiles.find(local);
    return found != null && found.isOther();
  }

  private Keeps keepsOf(Source source, boolean isPutBack) {
    if (source.argument().equals(STANDARD_STREAM)) {
      return Keeps.DATA;
    }
    if (keepsOwners) {
      return Keeps.OWNERS;
    }
    return isPutBack && source.isOfSnapshot() ? Keeps.OWNERS_IF_ALLOWED : Keeps.PERMISSIONS;
  }

  private List<Source> findAll(OpenVolumes volumes, List<String> paths, ProgressBar progress)
      throws IOException {
    List<Source> all = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (String each : new LinkedHashSet<>(paths)) {
      Source source = new Source(each, find(volumes, each, /* wantsContent= */ true));
      if (source.found().isDirectory() && !isRecursive) {
        throw new CommandFailure(
            ErrorCode.IS_A_DIRECTORY.exception(each + " is a directory"), "add -r to copy it");
      }
      if (!source.name().isEmpty() && !names.add(source.name())) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "two sources would both become " + FileNames.printable(source.name()));
      }
      all.add(source);
      if (progress.isShown()) {
        expect(find(volumes, each, /* wantsContent= */ false).file(), progress);
      }
    }
    return all;
  }

  private static FoundFile find(OpenVolumes volumes, String argument, boolean wantsContent)
      throws IOException {
    if (argument.equals(STANDARD_STREAM)) {
      return new FoundFile(new StandardInput(), "", "");
    }
    if (FileAddress.isRemote(argument)) {
      return volumes.find(FileAddress.parse(argument), wantsContent);
    }
    Path local = Path.of(argument);
    return new FoundFile(LocalFile.named(local), local.toString(), local.toString());
  }

  private void expect(TreeFile source, ProgressBar progress) throws IOException {
    // The copy itself reports what cannot be listed.
    try (TreeSource walk = new TreeWalk(source, (_, _) -> {}).without(excludes.ofTreePaths())) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        progress.expect(entry.type() == Modes.REGULAR ? entry.attributes().getSizeBytes() : 0);
      }
    }
  }

  private void copy(
      Source source, Destination target, String name, Keeps keeps, ProgressBar progress)
      throws IOException {
    CopyListener listener = new Notes(source.found().path(), progress);
    boolean isContent = name.isEmpty() && source.found().isDirectory();
    try (TreeSource files =
            new TreeWalk(source.found().file(), listener).without(excludes.ofTreePaths());
        TreeTarget.Browsable writer = target.writer(name, source.argument(), keeps, listener)) {
      TreeCopy.Totals totals =
          TreeCopy.run(
              files,
              new TolerantTarget(isContent ? writer.forContent() : writer, listener),
              /* findsHardLinks= */ false);
      copied.setCopied(copied.getCopied() + totals.entries());
      copied.setCopiedBytes(copied.getCopiedBytes() + totals.dataBytes());
    }
  }

  /** Names an entry by its path in the source. */
  private final class Notes implements CopyListener {
    private final String start;
    private final ProgressBar progress;

    Notes(String start, ProgressBar progress) {
      this.start = start;
      this.progress = progress;
    }

    @Override
    public void copied(long bytes) {
      progress.advance(bytes);
    }

    @Override
    public void failed(String path, String reason) {
      copied.setFailed(copied.getFailed() + 1);
      progress.note("failed " + shown(path) + ": " + PrintedNames.printable(reason));
    }

    @Override
    public void leftOut(TreeEntry entry) {
      hasSkipped = true;
      failed(entry.path(), "it is a socket, a pipe or a device");
    }

    @Override
    public void warn(String warning, String path) {
      if (warned.add(warning)) {
        progress.note("warning: " + warning + "; first at " + shown(path));
      }
    }

    private String shown(String path) {
      return FileNames.printable(FoundFile.pathOf(start, path));
    }
  }

  /** A file whose size is known only at its end. */
  private static final class StandardInput implements TreeFile {
    @Override
    public Attributes attributes() {
      return TreeFile.empty(Modes.REGULAR | 0666).attributes();
    }

    @Override
    public ByteString read(long offset, int length) throws IOException {
      return ByteString.copyFrom(System.in.readNBytes(length));
    }

    @Override
    public long copyTo(Sink sink) throws IOException {
      return LocalFile.copy(System.in, sink);
    }
  }
}
