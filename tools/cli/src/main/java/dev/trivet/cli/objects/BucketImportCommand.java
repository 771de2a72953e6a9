package dev.trivet.cli.objects;

import dev.trivet.backup.format.Retries;
import dev.trivet.backup.storage.S3Transport;
import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.options.S3KeyOptions;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.cli.ImportSummary;
import dev.trivet.s3client.S3Endpoint;
import dev.trivet.s3import.BucketImport;
import dev.trivet.s3import.ImportOptions;
import dev.trivet.s3import.ImportReport;
import dev.trivet.s3import.S3Source;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = "Copy buckets from another S3 server, with their versions and settings.",
    footer = {
      "The access key is the source's, which is only read. Repeat the command to resume it, or to",
      "copy what has changed. The exit code is 1 if anything failed, and otherwise 7 if a setting",
      "was not carried over.",
      "Example: trivet bucket import https://minio.example.com:9000 photos logs"
    })
final class BucketImportCommand extends ClientCall {
  private static final int MAX_PARALLEL = 32;
  private static final int MIN_PAGE_SIZE = 10;
  private static final int MAX_PAGE_SIZE = 1_000;
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(10);

  @Mixin private final S3KeyOptions accessKey = new S3KeyOptions();

  @Parameters(
      index = "0",
      paramLabel = "URL",
      description = "The source, as http[s]://HOST[:PORT].")
  private String url = "";

  @Parameters(index = "1..*", paramLabel = "BUCKET", description = "Its buckets. Default: all.")
  private List<String> buckets = new ArrayList<>();

  @Option(names = "--as", paramLabel = "NAME", description = "Import one bucket under this name.")
  private String newName = "";

  @Option(
      names = "--source-cacert",
      paramLabel = "FILE",
      description = "Trust these CA certificates for the source instead of the system's.")
  private @Nullable Path authorities;

  @Option(
      names = "--delete",
      description = "Destroy imported versions that the source no longer has.")
  private boolean deletes;

  @Option(names = "--current-only", description = "Leave out old versions.")
  private boolean onlyCurrent;

  @Option(
      names = "--quick",
      description = "Compare only the listings, not the tags and locks of imported versions.")
  private boolean isQuick;

  @Option(
      names = "--ignore-etags",
      description = "Verify by reading twice, for a source whose ETags only look like MD5s.")
  private boolean ignoresEtags;

  @Option(
      names = "--allow-public",
      description = "Let anyone read the copy although the source may not allow it.")
  private boolean allowsPublic;

  @Option(
      names = "--accept-omissions",
      description = "Exit with 0 although settings were not carried over.")
  private boolean acceptsOmissions;

  @Option(
      names = "--dry-run",
      description = "Print which objects would change, and change nothing.")
  private boolean isDryRun;

  @Option(
      names = "--parallel",
      paramLabel = "N",
      defaultValue = "8",
      description = "Copy this many keys at a time, up to 32 (default: ${DEFAULT-VALUE}).")
  private int parallel;

  @Option(
      names = "--page-size",
      paramLabel = "N",
      defaultValue = "1000",
      description =
          "List this many entries at a time, from 10 to 1000 (default: ${DEFAULT-VALUE}).")
  private int pageSize;

  @Override
  public Integer call() {
    if (parallel < 1 || parallel > MAX_PARALLEL) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--parallel must be from 1 to " + MAX_PARALLEL + ", got " + parallel);
    }
    if (pageSize < MIN_PAGE_SIZE || pageSize > MAX_PAGE_SIZE) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--page-size must be from %d to %d, got %d"
              .formatted(MIN_PAGE_SIZE, MAX_PAGE_SIZE, pageSize));
    }
    List<String> named =
        buckets.stream()
            .map(name -> BlobAddress.parseBucket(name.strip().replaceFirst("^s3://", "")))
            .distinct()
            .toList();
    if (!newName.isEmpty() && named.size() != 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--as needs exactly one BUCKET");
    }
    try (S3Source source =
            new S3Source(
                endpoint(), authorities, new Retries(Retries.Limits.DEFAULT, output::hint));
        TrivetClient client = connection.connect()) {
      var _ = client.cluster().requireSupported();
      List<String> all = named.isEmpty() ? source.buckets() : named;
      if (all.isEmpty()) {
        throw ErrorCode.SOURCE_UNUSABLE.exception(
            "the source lists no buckets for this access key");
      }
      ImportOptions options =
          new ImportOptions(
              parallel,
              pageSize,
              deletes,
              onlyCurrent,
              isQuick,
              ignoresEtags,
              isDryRun,
              allowsPublic);
      long failed = 0;
      long omitted = 0;
      for (String bucket : all) {
        ImportSummary done = importBucket(source, bucket, client, options);
        output.result(done, done.getBucket(), counts(done));
        printNotes(done);
        failed += done.getFailed();
        omitted += done.getNotCarriedOverCount();
      }
      if (failed == 0 && omitted > 0 && !acceptsOmissions && !isDryRun) {
        throw new CommandFailure(
            ErrorCode.CHECK_FAILED.exception(
                "all objects were copied, but some settings were not carried over"),
            "replace those that you need, and repeat the command with --accept-omissions");
      }
      return failed == 0 ? 0 : 1;
    }
  }

  private S3Transport.Endpoint endpoint() {
    if (url.contains("@")) {
      // The URL is not quoted, because it may hold a secret key.
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the URL cannot hold credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    URI uri = URI.create(S3Endpoint.parse(url).toString());
    S3KeyOptions.Key key = accessKey.key();
    if (!key.region().matches("[A-Za-z0-9_-]+")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--region must be a name such as us-east-1, got '" + key.region() + "'");
    }
    return key.at(uri);
  }

  private ImportSummary importBucket(
      S3Source source, String bucket, TrivetClient client, ImportOptions options) {
    try (ProgressBar progress = new ProgressBar(output)) {

      ImportReport report =
          new ImportReport(
              newName.isEmpty() ? bucket : newName, progress::note, progress::counting);
      try (var _ =
          Workers.every(
              STATUS_INTERVAL, "import-status", () -> progress.note(status(report) + " so far"))) {
        BucketImport.run(source, bucket, client, options, report);
      }
      return report.summary();
    }
  }

  private String status(ImportReport report) {
    long listed = report.listed();
    return listed == 0
        ? counts(report.summary())
        : report.summary().getBucket() + ": this listing has shown " + listed + " entries";
  }

  private String counts(ImportSummary summary) {
    return "%s%s: %d copied (%s), %d unchanged, %d updated, %d deleted, %d failed"
        .formatted(
            isDryRun ? "dry run: " : "",
            summary.getBucket(),
            summary.getCopied(),
            ByteSize.format(summary.getCopiedBytes()),
            summary.getUnchanged(),
            summary.getUpdated(),
            summary.getDeleted(),
            summary.getFailed());
  }

  private void printNotes(ImportSummary done) {
    if (output.isJson()) {
      return;
    }
    done.getNotCarriedOverList().forEach(feature -> output.hint("  not carried over: " + feature));
    if (done.getExtra() > 0) {
      output.hint(
          "  kept " + done.getExtra() + " that the source has deleted; --delete removes them");
    }
  }
}
