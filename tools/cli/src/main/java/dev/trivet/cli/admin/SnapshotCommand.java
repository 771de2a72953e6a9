package dev.trivet.cli.admin;

import dev.trivet.cli.backup.RevisionBump;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.SnapshotFile;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.snapshot.SnapshotReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.LongConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "snapshot",
    description = {
      "Save, verify and restore snapshots of the key-value store.",
      "A snapshot holds keys with their history, leases, users and roles. It does not"
          + " hold blobs, volumes or S3 access keys: see 'trivet backup' and 'trivet volume snapshot'."
    })
public final class SnapshotCommand {
  private static final String FILE = "FILE";
  private static final long REPORT_BYTES = 64 << 20;
  private static final long REPORT_ROWS = 100_000;

  @Command(
      name = "save",
      description = "Save all keys with their history, leases, users and roles to a file.",
      footer = "Example: trivet snapshot save keys.snapshot")
  void save(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = FILE,
              description = "The snapshot file. It appears only once it is complete.")
          Path file,
      @Option(names = "--force", description = "Overwrite an existing file.") boolean force)
      throws IOException {
    ContainerFiles.requirePersistent(file);
    if (!force && Files.exists(file)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          file + " already exists; use --force to overwrite it");
    }
    try {
      print(
          output,
          "saved",
          connection.client().snapshots().save(file, every(output, REPORT_BYTES, "bytes saved")));
      if (!output.isJson()) {
        output.hint(
            "not included: blobs, volumes and S3 access keys; 'trivet backup create' saves everything");
      }
    } catch (IOException e) {
      throw FileErrors.naming(file, e);
    }
  }

  @Command(
      name = "verify",
      description = "Verify the checksums of a snapshot file.",
      footer = "Example: trivet snapshot verify keys.snapshot")
  void verify(
      @Mixin Output output,
      @Parameters(paramLabel = FILE, description = "The snapshot file.") Path file)
      throws IOException {
    try {
      print(output, "intact", SnapshotFile.verify(file));
    } catch (IOException e) {
      throw FileErrors.naming(file, e);
    }
  }

  @Command(
      name = "restore",
      description = "Restore a snapshot into a cluster that has no keys.",
      footer = {
        "History and users are preserved, and authentication is enabled if it was"
            + " before. If the restore is interrupted, run it again.",
        "Example: trivet snapshot restore keys.snapshot"
      })
  void restore(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = FILE, description = "The snapshot file.") Path file,
      @Mixin RevisionBump bump)
      throws IOException {
    try {
      print(
          output,
          "restored",
          connection
              .client()
              .snapshots()
              .restore(file, bump.count(), every(output, REPORT_ROWS, "rows restored")));
    } catch (IOException e) {
      throw FileErrors.naming(file, e);
    }
  }

  /** A line on standard error whenever a multiple of the step was passed. */
  private static LongConsumer every(Output output, long step, String what) {
    long[] next = {step};
    return done -> {
      if (done >= next[0]) {
        next[0] = done - done % step + step;
        output.hint(done + " " + what);
      }
    };
  }

  private static void print(Output output, String what, SnapshotFile.About about) {
    output.result(
        SnapshotReport.newBuilder()
            .setClusterId(about.head().getClusterId())
            .setRevision(about.head().getRevision())
            .setCompactedRevision(about.head().getCompactedRevision())
            .setKeys(about.end().getKeys())
            .setRows(about.end().getRows())
            .setBytes(about.bytes())
            .setTakenMillis(about.head().getTakenMillis())
            .setUsers(about.head().getUsers())
            .setRoles(about.head().getRoles())
            .setIsAuthEnabled(about.end().getIsAuthEnabled())
            .build(),
        Long.toString(about.head().getRevision()),
        "%s: %d keys at revision %d, %d users, %d rows, %d bytes, taken %s from cluster %s"
            .formatted(
                what,
                about.end().getKeys(),
                about.head().getRevision(),
                about.head().getUsers(),
                about.end().getRows(),
                about.bytes(),
                Instant.ofEpochMilli(about.head().getTakenMillis()),
                about.head().getClusterId()));
  }
}
