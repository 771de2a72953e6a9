package dev.trivet.cli.objects;

import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.client.Blobs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The settings of a bucket that the command line can change. */
final class BucketOptions implements CommandScoped {
  @Option(
      names = "--quota",
      paramLabel = "SIZE",
      description =
          "Limit for all versions and open uploads, such as 10g; 0 means no limit. Needs the root"
              + " role.")
  private @Nullable String quota;

  @Option(
      names = "--versioning",
      paramLabel = "STATE",
      description = "'enabled' keeps overwritten and deleted blobs; 'suspended' stops that.")
  private @Nullable String versioning;

  @Option(
      names = "--owner",
      paramLabel = "USER",
      description = "The owner; '' opens the bucket to every user. Needs the root role.")
  private @Nullable String owner;

  @Option(names = "--backup", description = "With =false, backups leave it out.")
  private @Nullable Boolean isBackedUp;

  boolean isEmpty() {
    return quota == null && versioning == null && owner == null && isBackedUp == null;
  }

  /** Validates the options, and returns the action that applies them. */
  Consumer<Blobs> updateOf(String bucket, Output output) {
    UpdateBucket.Builder update = UpdateBucket.newBuilder().setBucket(bucket);
    if (quota != null) {
      update.setQuotaBytes(Quantities.size("--quota", quota, output::hint));
    }
    if (versioning != null) {
      update.setVersioning(parse(versioning));
    }
    if (isBackedUp != null) {
      update.setSkipsBackups(!isBackedUp);
    }
    return blobs -> {
      if (owner != null) {
        blobs.setBucketOwner(bucket, owner);
      }
      if (update.hasQuotaBytes() || update.hasVersioning() || update.hasSkipsBackups()) {
        blobs.updateBucket(update.build());
      }
    };
  }

  private static Versioning parse(String state) {
    return switch (state.toLowerCase(Locale.ROOT)) {
      case "enabled", "on" -> Versioning.ENABLED;
      case "suspended", "off" -> Versioning.SUSPENDED;
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "--versioning is 'enabled' or 'suspended', got '" + state + "'");
    };
  }
}
