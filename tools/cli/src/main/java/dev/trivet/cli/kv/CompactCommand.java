package dev.trivet.cli.kv;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.proto.etcd.CompactionResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "compact",
    description = "Discard the key history before a revision.",
    footer = {
      "Exits with 3 if the revision is already compacted or does not exist yet.",
      "Example: trivet compact 5000"
    })
public final class CompactCommand extends ClientAction {

  @Parameters(paramLabel = "REVISION", description = "The oldest revision that stays readable.")
  private long revision;

  @Option(names = "--physical", description = "Wait until the disk space is reclaimed.")
  private boolean isPhysical;

  @Override
  protected void run() {
    CompactionResponse done = client().keys().compact(revision, isPhysical);
    output.result(done, Long.toString(revision), "compacted up to revision " + revision);
  }
}
