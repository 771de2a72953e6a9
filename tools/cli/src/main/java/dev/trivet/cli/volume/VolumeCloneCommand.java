package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.Quantities;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "clone",
    description =
        "Create a writable copy of a volume or a snapshot. It can be mounted at once, and shares"
            + " the source's data on disk.",
    footer = "Example: trivet volume clone db@before-upgrade db-staging")
final class VolumeCloneCommand extends ClientAction {
  @Mixin private final OwnerOption owner = new OwnerOption();

  @Parameters(
      paramLabel = "SOURCE",
      index = "0",
      description = "VOLUME@NAME, or a VOLUME as it is now, even if it is mounted.")
  private String source = "";

  @Parameters(paramLabel = "NEW", index = "1", description = "The new volume.")
  private String name = "";

  @Option(
      names = "--quota",
      paramLabel = "SIZE",
      description = "Its quota, such as 500m or 10g (default: the source's).")
  private String quota = "0";

  @Option(names = "--if-absent", description = "Succeed if the new volume already exists.")
  private boolean ifAbsent;

  @Override
  protected void run() {
    if (source.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the source of a clone is empty");
    }
    CreateVolumeRequest request =
        CreateVolumeRequest.newBuilder()
            .setName(name)
            .setFrom(SnapshotArgument.resolve(source.strip(), client(), output))
            .setQuotaBytes(Quantities.size("--quota", quota, output::hint))
            .setIfAbsent(ifAbsent)
            .build();
    VolumeOutput.print(owner.create(client(), request), output);
  }
}
