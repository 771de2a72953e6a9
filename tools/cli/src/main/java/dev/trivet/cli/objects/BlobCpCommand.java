package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.options.ExcludeOption;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.cli.output.StandardOutput;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PendingFiles;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.transfer.FileUpload;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "cp",
    description = "Upload a file to a bucket, or download a blob.",
    footer = {
      "Exactly one of SRC and DST is a blob, written trivet:BUCKET/KEY; the other is a file,",
      "a pipe, or '-' for standard input or output. A DST that is a directory or ends with '/'",
      "keeps the name of SRC; missing directories are created. A file appears under its name",
      "only once it is complete and verified. Write a file whose name begins",
      "with 'trivet:' or '-' as ./NAME. Repeat an interrupted upload of a file to resume it.",
      "Example: trivet blob cp --create-bucket photo.jpg trivet:photos/2026/"
    })
final class BlobCpCommand extends ClientCall {
  private static final String STANDARD = "-";
  private static final Set<String> STANDARD_OUTPUT =
      Set.of(STANDARD, "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1");

  @Mixin private final PartSizeOption partSize = new PartSizeOption();

  @Parameters(paramLabel = "SRC", index = "0", description = "The source.")
  private String source = "";

  @Parameters(paramLabel = "DST", index = "1", description = "The destination.")
  private String destination = "";

  @Option(names = "--create-bucket", description = "Create the bucket if it does not exist.")
  private boolean createsBucket;

  @Option(
      names = "--content-type",
      paramLabel = "TYPE",
      description = "Content type to store with the blob (default: by the key's extension).")
  private String contentType = "";

  @Option(
      names = {"-r", "--recursive"},
      description = "Copy the files in a directory to a key prefix, or back.")
  private boolean isRecursive;

  @Mixin private final ExcludeOption excludes = new ExcludeOption();

  @Override
  public Integer call() throws IOException {
    boolean isUpload = BlobAddress.isUpload(source, destination);
    long partBytes = partSize.bytes(output);
    TrivetClient client = client();
    if (isRecursive) {
      TreeTransfer.Options options =
          new TreeTransfer.Options(
              false,
              false,
              false,
              createsBucket,
              contentType,
              partBytes,
              excludes.ofRelativePaths());
      return TreeTransfer.run(client.blobs(), output, options, source, destination);
    }
    if (excludes.isGiven()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--exclude needs -r");
    }
    if (isUpload) {
      upload(client, BlobAddress.parse(destination), partBytes);
    } else {
      download(client, BlobAddress.parseWithKey(source));
    }
    return 0;
  }

  private void upload(TrivetClient client, BlobAddress place, long partBytes) throws IOException {
    boolean isStandard = source.equals(STANDARD);
    Path file = Path.of(source);
    if (!isStandard && (!Files.exists(file) || Files.isDirectory(file))) {
      throw ErrorCode.NO_ENTRY.exception("'" + source + "' is not a file" + whyNoFile(file));
    }
    if (source.matches("/dev/stdin|/(dev|proc/self)/fd/[0-9]+")
        && (place.key().isEmpty() || place.key().endsWith("/"))
        && !Files.isRegularFile(file)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the pipe " + source + " has no name: give DST a key, " + place + "KEY");
    }
    BlobAddress target =
        isStandard ? place : place.orWithin(String.valueOf(file.toAbsolutePath().getFileName()));
    if (target.key().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "standard input has no name: give DST a key, " + place + "KEY");
    }
    if (createsBucket) {
      client.blobs().ensureBucket(target.bucket());
    }
    PutBlobHeader header =
        PutBlobHeader.newBuilder()
            .setBucket(target.bucket())
            .setKey(target.key())
            .setContentType(ContentTypes.of(target.key(), contentType))
            .build();
    FileUpload upload = new FileUpload(client.blobs(), header, partBytes).inParallel();
    try {
      tell("stored " + target, isStandard ? upload.put(System.in) : put(upload, file));
    } catch (IOException e) {
      throw FileErrors.naming(isStandard ? "standard input" : file, e);
    }
  }

  private String whyNoFile(Path file) {
    if (Files.isDirectory(file)) {
      return ": it is a directory, and cp copies one file unless -r is given";
    }
    // Java replaces the bytes of an argument that are not UTF-8.
    return source.contains("\uFFFD") ? ": if its name is not UTF-8, use '-' and < FILE" : "";
  }

  /** A pipe or a device is opened once: opening it again would give only what is left in it. */
  private Manifest put(FileUpload upload, Path file) throws IOException {
    if (Files.isRegularFile(file)) {
      try (ProgressBar progress = new ProgressBar(output)) {
        progress.expect(Files.size(file));
        return upload.put(file, progress::counting);
      }
    }
    try (InputStream content = Files.newInputStream(file)) {
      return upload.put(content);
    }
  }

  private void download(TrivetClient client, BlobAddress blob) throws IOException {
    if (STANDARD_OUTPUT.contains(destination)) {
      toStandardOutput(client, blob.version(""));
      return;
    }
    // Not normalized: ".." after a link refers to a different directory.
    Path file = Path.of(destination).toAbsolutePath();
    if (Files.isDirectory(file) || destination.endsWith("/")) {
      if (Set.of("", ".", "..").contains(blob.lastName())) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "the key of " + blob + " does not end with a file name: give DST one");
      }
      file = file.resolve(blob.lastName());
    }
    if (file.getFileName() == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + destination + "' is not a valid destination for a file");
    }
    ContainerFiles.requirePersistent(file);
    Path directory = file.getParent();
    if (directory != null && !Files.exists(directory)) {
      // A blob that is missing must not leave new directories behind.
      var _ = client.blobs().head(blob.bucket(), blob.key());
      try (PendingFiles files = new PendingFiles()) {
        files.createDirectories(directory);
        files.commit();
      }
    }
    Manifest manifest;
    try (ProgressBar progress = new ProgressBar(output)) {
      if (progress.isShown()) {
        progress.expect(client.blobs().head(blob.bucket(), blob.key()).getSizeBytes());
      }
      manifest =
          AtomicDownload.into(
              file, out -> client.blobs().get(blob.bucket(), blob.key(), progress.counting(out)));
    } catch (IOException e) {
      throw FileErrors.naming(file, e);
    }
    tell("wrote " + file, manifest);
  }

  static void toStandardOutput(TrivetClient client, ObjectName blob) throws IOException {
    try (OutputStream out = new StandardOutput()) {
      client.blobs().get(blob, out);
    } catch (IOException e) {
      throw FileErrors.naming("standard output", e);
    }
  }

  private void tell(String what, Manifest manifest) {
    boolean hasSha256 = !manifest.getSha256().isEmpty();
    String digest =
        hasSha256
            ? HexFormat.of().formatHex(manifest.getSha256().toByteArray())
            : manifest.getEtag();
    output.result(
        manifest,
        digest,
        "%s: %d bytes, %s %s"
            .formatted(what, manifest.getSizeBytes(), hasSha256 ? "sha256" : "etag", digest));
  }
}
