package dev.trivet.cli.backup;

import dev.trivet.proto.definitions.StoredCommand;
import java.util.List;
import java.util.Map;

/**
 * The command line of a service that works with a repository.
 *
 * @param files by the name of an option, the content of the file that it must name
 */
public record ServiceCommand(List<String> arguments, Map<String, String> files) {
  public StoredCommand stored() {
    return StoredCommand.newBuilder().addAllArguments(arguments).putAllFiles(files).build();
  }

  @Override
  public String toString() {
    return String.join(" ", arguments);
  }
}
