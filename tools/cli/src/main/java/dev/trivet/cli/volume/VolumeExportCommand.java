package dev.trivet.cli.volume;

import dev.trivet.archive.Compression;
import dev.trivet.archive.VolumeArchives;
import dev.trivet.cli.objects.AtomicDownload;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.ExcludeOption;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.StandardOutput;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.cli.ArchiveSummary;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    description = "Write a volume or a snapshot as a tar archive. The volume may be mounted.",
    footer = {
      "The archive holds one instant of the volume, with owners, links, holes, devices, times,",
      "extended attributes and ACLs. -o value prints the number of entries.",
      "Example: trivet volume export data data.tar"
    })
final class VolumeExportCommand extends ClientAction {
  private static final int BUFFER_BYTES = 256 << 10;

  @Parameters(index = "0", paramLabel = "VOLUME[@SNAPSHOT]", description = "What to export.")
  private String source = "";

  @Parameters(
      index = "1",
      paramLabel = "FILE",
      description =
          "The archive, compressed if it ends in .gz, .zst, .xz or .bz2; - is standard output.")
  private String file = "";

  @Option(names = "--force", description = "Overwrite a file that is not empty.")
  private boolean mayOverwrite;

  @Mixin private final ExcludeOption excludes = new ExcludeOption();

  @Override
  protected void run() throws IOException {
    Compression compression = Compression.ofName(file);
    if (!file.equals("-")) {
      ContainerFiles.requirePersistent(Path.of(file));
      requirePlaceForFile(Path.of(file));
    }
    try {
      TrivetClient client = client();
      if (file.equals("-")) {
        var _ = export(client, new StandardOutput());
      } else {
        print(
            "exported",
            AtomicDownload.intoPrivate(Path.of(file), out -> export(client, compression, out)),
            output);
      }
    } catch (IOException e) {
      throw FileErrors.naming(file.equals("-") ? "standard output" : file, e);
    }
  }

  private void requirePlaceForFile(Path file) throws IOException {
    if (!mayOverwrite && Files.isRegularFile(file) && Files.size(file) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          file + " already exists; use --force to overwrite it");
    }
    if (Files.isDirectory(file)) {
      throw new CommandFailure(
          ErrorCode.LOCAL_IO.exception(file + ": is a directory"), "give the archive's file name");
    }
    Path parent = file.getParent();
    if (parent != null && Files.notExists(parent)) {
      throw ErrorCode.NO_ENTRY.exception("no such directory: " + parent);
    }
  }

  private ArchiveSummary export(TrivetClient client, Compression compression, OutputStream out)
      throws IOException {
    try (OutputStream compressed = compression.compress(out)) {
      return export(client, compressed);
    }
  }

  private ArchiveSummary export(TrivetClient client, OutputStream out) throws IOException {
    return VolumeArchives.write(
        client,
        SnapshotArgument.resolve(source, client, output),
        excludes.ofTreePaths(),
        new BufferedOutputStream(out, BUFFER_BYTES),
        warning -> output.hint("warning: " + warning));
  }

  static void print(String verb, ArchiveSummary summary, Output output) {
    output.result(
        summary,
        Long.toString(summary.getEntries()),
        "%s %d entries with %d bytes of data"
            .formatted(verb, summary.getEntries(), summary.getDataBytes()));
  }
}
