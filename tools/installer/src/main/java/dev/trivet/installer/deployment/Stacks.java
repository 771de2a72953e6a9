package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.stack.Stack;
import dev.trivet.installer.stack.StackFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Creates what a stack lacks, and writes the stack files for people who deploy them by hand. */
public final class Stacks {
  private final SwarmSession session;
  private final StackFiles files;

  public Stacks(SwarmSession session, StackFiles files) {
    this.session = session;
    this.files = files;
  }

  /** The name of the config with this version's node options, which may not exist yet. */
  public String configName() {
    Map<String, String> configs = new TreeMap<>();
    if (session.hasSwarm()) {
      session
          .swarm()
          .configs(DockerApi.ALL)
          .forEach(config -> configs.put(config.name(), config.content()));
    }
    return IntStream.iterate(1, number -> number + 1)
        .mapToObj(number -> StackVariables.CONFIG_PREFIX + number)
        .filter(name -> configs.getOrDefault(name, files.nodeOptions()).equals(files.nodeOptions()))
        .findFirst()
        .orElseThrow();
  }

  public void deployNodes(Image image, boolean isSecure, Map<String, String> variables) {
    Stack stack = files.nodes(Deployment.STACK, isSecure, variables);
    String config = Objects.requireNonNull(variables.get(StackVariables.CONFIG));
    if (!session.swarm().configIds().containsKey(config)) {
      session.manager().post("/configs/create", stack.config(config, files.nodeOptions()));
    }
    deploy(stack, image);
  }

  public void deployDriver(Image image, boolean isSecure, Map<String, String> variables) {
    deploy(files.driver(Deployment.DRIVER_STACK, isSecure, variables), image);
  }

  /** Services that exist stay as they are. */
  private void deploy(Stack stack, Image image) {
    for (Json network : stack.networks()) {
      // Waits out a network of the same name that is still being removed from this server.
      session
          .progress()
          .retry(
              "the network " + network.text("Name") + " exists",
              () -> {
                if (!session
                    .manager()
                    .send("GET", "/networks/" + network.text("Name") + "?scope=swarm", null)
                    .isOk()) {
                  session.manager().post("/networks/create", network);
                }
              });
    }
    Map<String, String> ids = session.swarm().configIds();
    ids.putAll(session.swarm().secrets());
    Set<String> existing =
        session.swarm().services().stream().map(Service::name).collect(Collectors.toSet());
    for (Json spec : stack.services(ids)) {
      if (!existing.contains(spec.text("Name"))) {
        spec.child("Labels").put(Service.IMAGE_LABEL, image.name());
        var _ = session.swarm().create(spec);
      }
    }
  }

  /** Writes the stack files, and their variables as {@code trivet.env}. None holds a secret. */
  public void write(Path directory, boolean isSecure, Map<String, String> variables) {
    Map<String, String> contents = new TreeMap<>(files.contents(isSecure, variables));
    contents.put("trivet.env", ClientConfiguration.exports(variables));
    try {
      Files.createDirectories(directory);
      for (Map.Entry<String, String> file : contents.entrySet()) {
        Files.writeString(directory.resolve(file.getKey()), file.getValue());
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot write the stack files to " + directory + ": " + e, e);
    }
    session.progress().say("wrote the stack files and trivet.env to " + directory);
  }
}
