package dev.trivet.swarm;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Service;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Trivet's image. Services name it by its id, or by its digest if it is in a registry. A tag could
 * move, and would make each server ask Docker Hub for an image of that name at every start.
 *
 * @param name as the operator wrote it
 * @param reference what services run
 */
record Image(String name, String reference) {
  private static final String DEFAULT = "trivet:0.1";
  private static final String RETAINED = "trivet-deployed";
  private static final Pattern SHORT_ID = Pattern.compile("sha256:([0-9a-f]{12})");
  private static final Pattern NAME = Pattern.compile("(?!.*\\.\\.)[a-zA-Z0-9][\\w.:/@-]{0,400}");
  private static final Pattern OWN_CONTAINER =
      Pattern.compile("/containers/([0-9a-f]{64})/hostname");

  static Image of(Service service) {
    return new Image(service.imageName(), service.image());
  }

  /**
   * Finds an image. Only a name with a slash is looked up in a registry.
   *
   * @param given empty for the image that this program runs in, or else the default
   * @throws TrivetException CHECK_FAILED if neither the daemon nor a registry has it
   */
  static Image resolve(Daemon daemon, String given) {
    String name = given.isBlank() ? ownImage(daemon) : given.strip();
    if (!NAME.matcher(name).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + name + "' is not an image name");
    }
    String registryError = "";
    if (name.contains("/")) {
      Daemon.Reply found = daemon.send("GET", "/distribution/" + name + "/json", null);
      if (found.isOk()) {
        return new Image(
            name, name.split("@", 2)[0] + "@" + found.json().text("Descriptor", "digest"));
      }
      registryError = ", and its registry responded: " + found.message();
    }
    if (!daemon.hasImage(name)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "Docker at %s does not have the image %s%s; build or pull it there, or name another with --image"
              .formatted(daemon.address(), name, registryError));
    }
    return new Image(name, idOf(daemon, name));
  }

  private static String ownImage(Daemon daemon) {
    try {
      Matcher id = OWN_CONTAINER.matcher(Files.readString(Path.of("/proc/self/mountinfo")));
      if (id.find()) {
        Daemon.Reply own = daemon.send("GET", "/containers/" + id.group(1) + "/json", null);
        // This may also be some other container in which Trivet is installed.
        if (own.isOk() && own.json().text("Path").contains("trivet")) {
          return own.json().text("Config", "Image");
        }
      }
      return DEFAULT;
    } catch (IOException _) {
      return DEFAULT; // Not Linux, so not a container.
    }
  }

  private static String idOf(Daemon daemon, String name) {
    return daemon.get("/images/" + name + "/json").text("Id");
  }

  boolean isInRegistry() {
    return reference.contains("@");
  }

  /**
   * Tags the image by its id on these servers. Otherwise a build that takes over its tag deletes it
   * (containerd's store) or leaves it to the next prune (the classic store). A server that cannot
   * be reached gets a warning.
   */
  void retain(Session session, List<Server> servers) {
    Matcher id = SHORT_ID.matcher(reference);
    if (!id.lookingAt()) {
      return; // Services pull it or name it by a tag.
    }
    String tag = RETAINED + ":" + id.group(1);
    for (Server server : servers) {
      try {
        Daemon daemon = session.daemonOf(server);
        if (!daemon.hasImage(tag)) {
          String path = "/images/%s/tag?repo=%s&tag=%s".formatted(reference, RETAINED, id.group(1));
          session
              .progress()
              .change(
                  "tag the image as %s on %s".formatted(tag, server),
                  () -> daemon.require("POST", path, null));
        }
      } catch (TrivetException e) {
        session
            .progress()
            .say(
                "warning: run 'docker tag %s %s' on %s, or a build there may delete the image: %s"
                    .formatted(id.group(1), tag, server, e.getMessage()));
      }
    }
  }

  /** Gets the image to a daemon that lacks it: from its registry, or else from the source. */
  void deliver(Daemon source, Daemon target) {
    if (isInRegistry()) {
      target.pull(reference);
      return;
    }
    // Saving by name keeps the tag, so that the operator can run commands on that server too.
    boolean isStillNamed =
        source.hasImage(name) && idOf(source, name).equals(idOf(source, reference));
    source.copyImage(isStillNamed ? name : reference, target);
    if (!target.hasImage(reference)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "Docker at %s gave %s another id, because only one of the two daemons uses the containerd image store; use the same store on all servers, or an image in a registry"
              .formatted(target.address(), name));
    }
  }

  @Override
  public String toString() {
    Matcher hash = SHORT_ID.matcher(reference);
    if (!hash.find()) {
      return name;
    }
    return name.startsWith("sha256:")
        ? hash.group(1)
        : name.split("@", 2)[0] + " (" + hash.group(1) + ")";
  }
}
