package dev.trivet.cli.volume;

import dev.trivet.cli.output.Output;
import dev.trivet.mount.Unmount;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "umount",
    description = "Unmount a volume, and wait until it can be mounted elsewhere. Needs root.",
    footer = "Example: trivet umount /mnt/data")
public final class UmountCommand implements Callable<Integer> {
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "DIRECTORY", description = "The mount point.")
  private Path directory = Path.of("");

  @Override
  public Integer call() throws IOException, InterruptedException {
    Unmount.run(directory);
    output.done("unmounted " + directory);
    return 0;
  }
}
