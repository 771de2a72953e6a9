package dev.trivet.cli.auth;

import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.settings.OfOneCommand;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The user and the restrictions of a new access key. */
final class AccessKeySettings implements OfOneCommand {
  @Parameters(
      index = "0",
      paramLabel = "USER",
      description = "The user; any name while authentication is off.")
  private String user = "";

  @Option(names = "--read-only", description = "The key cannot change anything.")
  private boolean isReadOnly;

  @Option(
      names = "--bucket-prefix",
      paramLabel = "PREFIX",
      description = "The key is valid only for buckets whose names start with this.")
  private String bucketPrefix = "";

  @Option(names = "--description", paramLabel = "TEXT", description = "What the key is for.")
  private String description = "";

  CreateAccessKeyRequest request() {
    return CreateAccessKeyRequest.newBuilder()
        .setUser(user)
        .setReadOnly(isReadOnly)
        .setBucketPrefix(bucketPrefix)
        .setDescription(description)
        .build();
  }
}
