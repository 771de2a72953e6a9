package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.client.internal.transfer.Transfers;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.console.BucketDocument;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code trivet bucket policy}, {@code cors} and {@code lifecycle}. */
abstract class BucketDocumentCommand extends ClientAction {
  @Command(
      name = "policy",
      description = "Show, set or remove a bucket's policy.",
      footer = "Example: trivet bucket policy photos policy.json")
  static final class Policy extends BucketDocumentCommand {
    Policy() {
      super(BucketDocument.Kind.POLICY, "policy");
    }
  }

  @Command(
      name = "cors",
      description = "Show, set or remove the rules by which web pages may use a bucket.",
      footer = "Example: trivet bucket cors photos cors.json")
  static final class Cors extends BucketDocumentCommand {
    Cors() {
      super(BucketDocument.Kind.CORS, "CORS rules");
    }
  }

  @Command(
      name = "lifecycle",
      description = "Show, set or remove the rules by which a bucket's objects expire.",
      footer = "Example: trivet bucket lifecycle logs lifecycle.json")
  static final class Lifecycle extends BucketDocumentCommand {
    Lifecycle() {
      super(BucketDocument.Kind.LIFECYCLE, "lifecycle rules");
    }
  }

  private final BucketDocument.Kind kind;
  private final String title;

  @Parameters(index = "0", paramLabel = "BUCKET", description = "The bucket.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description = "Set this JSON, in the format of the AWS CLI; '-' is standard input.")
  private @Nullable String file;

  @Option(names = "--remove", description = "Remove the setting.")
  private boolean removes;

  private BucketDocumentCommand(BucketDocument.Kind kind, String title) {
    this.kind = kind;
    this.title = title;
  }

  @Override
  protected void run() {
    String bucket = BlobAddress.parseBucket(name);
    BucketDocument.Builder document = BucketDocument.newBuilder().setBucket(bucket).setKind(kind);
    if (file != null && removes) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give either FILE or --remove");
    }
    if (file != null) {
      document.setJson(read(file));
    }
    Transfers calls = client().blobs().transfers();
    if (file == null && !removes) {
      show(calls.document(document.build()));
    } else {
      calls.setDocument(document.build());
      output.done("%s the %s of bucket %s".formatted(removes ? "removed" : "set", title, bucket));
    }
  }

  private void show(BucketDocument document) {
    List<String> lines = document.getJson().lines().toList();
    output.show(() -> document, () -> lines, () -> lines.forEach(output::line));
    if (lines.isEmpty()) {
      output.hint("bucket " + document.getBucket() + " has no " + title);
    }
  }

  private static String read(String file) {
    String json;
    try {
      json = TextInput.read(file);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read " + file + ": " + FileErrors.reason(e), e);
    }
    if (json.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(file + " is empty; --remove removes the setting");
    }
    return json;
  }
}
