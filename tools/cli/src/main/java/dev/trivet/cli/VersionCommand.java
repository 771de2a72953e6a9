package dev.trivet.cli;

import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.cli.output.Output;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "version",
    description = "Print the version of this program.",
    footer = "Example: trivet version")
final class VersionCommand implements Callable<Integer> {
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    output.result(Structs.of("version", Values.of(version())), version(), "trivet " + version());
    return 0;
  }

  /** From the jar's manifest. Classes loaded from a directory have none. */
  static String version() {
    String version = VersionCommand.class.getPackage().getImplementationVersion();
    return version == null ? "unpackaged" : version;
  }
}
