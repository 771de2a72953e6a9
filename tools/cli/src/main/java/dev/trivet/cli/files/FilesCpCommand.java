package dev.trivet.cli.files;

import com.google.protobuf.ByteString;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.PendingFiles;
import dev.trivet.localio.RawPaths;
import dev.trivet.nio.internal.VolumeProvider;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.posix.Modes;
import dev.trivet.proto.cli.TransferSummary;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.DirectoryWriter;
import dev.trivet.tree.LocalFile;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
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
import java.util.function.Function;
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
      "Each file appears only when it is complete. -o value prints the number of entries.",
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

  @Option(names = "--same-owner", description = "Give each copy the user and group of its source.")
  private boolean keepsOwners;

  private final TransferSummary.Builder copied = TransferSummary.newBuilder();

  /** How many sockets, pipes and devices were left out. */
  private long skipped;

  /**
   * What is copied to one place.
   *
   * @param path as it is shown in messages
   */
  private record Source(TreeFile file, String path, Path target) {}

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
    if (skipped > 0) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              "the copy lacks " + FilesCommand.entries(skipped) + "; all else is copied"),
          "'trivet volume export' and 'trivet volume import' also copy pipes and devices");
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

  private void copyAll(
      OpenVolumes volumes, List<String> sources, String named, ProgressBar progress)
      throws IOException {
    Path target =
        FileAddress.isRemote(named) ? volumes.forWriting(FileAddress.parse(named)) : Path.of(named);
    PosixFileAttributes existing = PendingFiles.find(target);
    boolean isInto =
        named.endsWith("/") || sources.size() > 1 || (existing != null && existing.isDirectory());
    if (isInto && existing != null && !existing.isDirectory()) {
      throw ErrorCode.NOT_A_DIRECTORY.exception(named + " is not a directory");
    }
    if (existing != null && existing.isOther() && PendingFiles.isLocal(target)) {
      FoundFile source = volumes.find(FileAddress.parse(sources.getFirst()), true);
      try (OutputStream device = Files.newOutputStream(target, StandardOpenOption.WRITE)) {
        source.writeTo(device);
      }
      copied.setCopied(1).setCopiedBytes(source.file().attributes().getSizeBytes());
      return;
    }
    // Only the links that the user has named are followed.
    Path place = existing == null ? target : target.toRealPath();
    if (sources.contains(STANDARD_STREAM)) {
      if (isInto) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "standard input must be the only source, and the target a file");
      }
      copy(new Source(new StandardInput(), "", place), DirectoryWriter.Keeps.DATA, progress);
      return;
    }
    List<Source> all = new ArrayList<>();
    Set<Path> taken = new HashSet<>();
    for (String each : new LinkedHashSet<>(sources)) {
      FoundFile found = find(volumes, each, /* wantsContent= */ true);
      if (found.isDirectory() && !isRecursive) {
        throw new CommandFailure(
            ErrorCode.IS_A_DIRECTORY.exception(each + " is a directory"), "add -r to copy it");
      }
      boolean hasName = !Set.of("", ".", "..").contains(found.name());
      Path destination =
          isInto && hasName ? RawPaths.child(place, NameCodec.encode(found.name())) : place;
      if (hasName && !taken.add(destination)) {
        throw ErrorCode.INVALID_ARGUMENT.exception("two sources would both become " + destination);
      }
      all.add(new Source(found.file(), found.path(), destination));
      if (progress.isShown()) {
        expect(find(volumes, each, /* wantsContent= */ false).file(), progress);
      }
    }
    for (Source source : all) {
      copy(
          source,
          keepsOwners ? DirectoryWriter.Keeps.OWNERS : DirectoryWriter.Keeps.PERMISSIONS,
          progress);
    }
  }

  private static FoundFile find(OpenVolumes volumes, String argument, boolean wantsContent)
      throws IOException {
    if (FileAddress.isRemote(argument)) {
      return volumes.find(FileAddress.parse(argument), wantsContent);
    }
    Path local = Path.of(argument);
    return new FoundFile(LocalFile.named(local), local.toString(), local.toString());
  }

  private static void expect(TreeFile source, ProgressBar progress) throws IOException {
    try (TreeWalk walk = new TreeWalk(source)) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        progress.expect(entry.type() == Modes.REGULAR ? entry.attributes().getSizeBytes() : 0);
      }
    }
  }

  private void copy(Source source, DirectoryWriter.Keeps keeps, ProgressBar progress)
      throws IOException {
    Path target = source.target();
    DirectoryWriter.Listener listener =
        new DirectoryWriter.Listener() {
          @Override
          public void copied(long bytes) {
            progress.advance(bytes);
          }

          @Override
          public void leftOut(TreeEntry entry) {
            skipped++;
            String path = FileNames.printable(FoundFile.pathOf(source.path(), entry));
            progress.note("warning: skipped " + path + ", which is a socket, a pipe or a device");
          }
        };
    Function<ByteString, Path> linkTargets =
        PendingFiles.isLocal(target)
            ? RawPaths::linkTarget
            : bytes -> VolumeProvider.linkTarget(target.getFileSystem(), bytes);
    try (TreeWalk files = new TreeWalk(source.file());
        DirectoryWriter writer = new DirectoryWriter(target, keeps, linkTargets, listener)) {
      TreeCopy.Totals totals = TreeCopy.run(files, writer, /* findsHardLinks= */ false);
      copied.setCopied(copied.getCopied() + totals.entries());
      copied.setCopiedBytes(copied.getCopiedBytes() + totals.dataBytes());
    }
  }

  /** A file whose size is known only at its end. */
  private static final class StandardInput implements TreeFile {
    @Override
    public Attributes attributes() {
      return Attributes.newBuilder().setMode(Modes.REGULAR).build();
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
