package dev.trivet.installer.deployment;

import static java.util.Objects.requireNonNullElse;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.DockerImage;
import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Trivet's image. Services name it by its id, or by its digest if it is in a registry. A tag could
 * move, and would make each server ask Docker Hub for an image of that name at every start.
 *
 * <p>Docker's two image stores give the same image different ids. So a copied image also has a
 * <em>fixed tag</em> on every server, made from its id at the source, and services name that tag if
 * the servers' stores differ.
 *
 * @param name as the operator wrote it
 * @param reference what services run
 */
public record Image(String name, String reference) {
  /**
   * Swarm pulls a tag before every start. No such port exists, so that fails without a connection.
   */
  private static final String REPOSITORY = "localhost:65536/trivet";

  /** Set by deploy/host/trivet to the image that it has unpacked. */
  private static final String WRAPPED = "trivet.image";

  private static final Pattern SHORT_ID =
      Pattern.compile("(?:sha256|" + REPOSITORY + "):([0-9a-f]{12})");
  private static final Pattern NAME = Pattern.compile("(?!.*\\.\\.)[a-zA-Z0-9][\\w.:/@-]{0,400}");
  private static final Pattern OWN_CONTAINER =
      Pattern.compile("/containers/([0-9a-f]{64})/hostname");

  public static Image of(Service service) {
    return new Image(service.imageName(), service.image());
  }

  /**
   * Finds an image. Only a name with a slash is looked up in a registry.
   *
   * @param given empty for the image that this program runs in, or else the default
   * @throws TrivetException CHECK_FAILED if neither the daemon nor a registry has it
   */
  public static Image resolve(Daemon daemon, String given) {
    String name = given.isBlank() ? ownImage(daemon) : given.strip();
    if (!NAME.matcher(name).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + name + "' is not an image name");
    }
    String registryError = "";
    boolean isFixedTag = name.startsWith(REPOSITORY + ":");
    if (name.contains("/") && !isFixedTag) {
      Daemon.Reply found = daemon.send("GET", "/distribution/" + name + "/json", null);
      if (found.isOk()) {
        return new Image(
            name, name.split("@", 2)[0] + "@" + DockerImage.parseRegistryDigest(found.json()));
      }
      registryError = ", and its registry responded: " + found.message();
    }
    if (!daemon.hasImage(name)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "Docker at %s does not have the image %s%s; build or pull it there, or name another with --image"
              .formatted(daemon.address(), name, registryError));
    }
    return new Image(name, isFixedTag ? name : idOf(daemon, name));
  }

  /** Whether this program was unpacked from an image, normally the deployed one. */
  public static boolean isWrapped() {
    return System.getProperty(WRAPPED) != null;
  }

  private static String ownImage(Daemon daemon) {
    if (isWrapped()) {
      return System.getProperty(WRAPPED);
    }
    try {
      Matcher id = OWN_CONTAINER.matcher(Files.readString(Path.of("/proc/self/mountinfo")));
      if (id.find()) {
        Daemon.Reply own = daemon.send("GET", "/containers/" + id.group(1) + "/json", null);
        DockerContainer container = own.isOk() ? DockerContainer.parse(own.json()) : null;
        // This may also be some other container in which Trivet is installed.
        if (container != null && container.program().contains("trivet")) {
          return container.imageName();
        }
      }
    } catch (IOException _) {
      // Not Linux, so not a container.
    }
    // Only a jar knows its version.
    return "trivet:"
        + requireNonNullElse(Image.class.getPackage().getImplementationVersion(), "latest");
  }

  private static String idOf(Daemon daemon, String name) {
    return new DockerApi(daemon).image(name).id();
  }

  boolean isInRegistry() {
    return reference.contains("@");
  }

  /**
   * The same image, named by its fixed tag. An image that services pull, or name by another tag,
   * has none.
   */
  Image byFixedTag() {
    Matcher id = SHORT_ID.matcher(reference);
    return id.lookingAt() ? new Image(name, REPOSITORY + ":" + id.group(1)) : this;
  }

  boolean isByFixedTag() {
    return reference.startsWith(REPOSITORY + ":");
  }

  public boolean isSame(Image other) {
    return byFixedTag().reference.equals(other.byFixedTag().reference);
  }

  /** A name under which the daemon has this image. */
  public Optional<String> nameOn(Daemon daemon) {
    return Stream.of(reference, byFixedTag().reference, reference.replace(REPOSITORY + ":", ""))
        .distinct()
        .filter(daemon::hasImage)
        .findFirst();
  }

  /**
   * This image if the daemon has or can pull it, or else another of Trivet's, for a helper that
   * needs only busybox.
   */
  public String orAnyOn(Daemon daemon) {
    return nameOn(daemon)
        .or(() ->
            Optional.of(ownImage(daemon))
                .filter(own -> !isInRegistry() && daemon.hasImage(own))
                .map(own -> idOf(daemon, own)))
        .orElse(reference);
  }

  /**
   * Adds the fixed tag. Without it, a build that takes over the image's name deletes the image
   * (containerd's store) or leaves it to the next prune (the classic store).
   */
  public void retain(SwarmSession session, Server server) {
    Image tagged = byFixedTag();
    if (!tagged.isByFixedTag()) {
      return;
    }
    Daemon daemon = session.daemonOf(server);
    if (!daemon.hasImage(tagged.reference)) {
      session
          .progress()
          .change(
              "tag the image as %s on %s".formatted(tagged.reference, server),
              () -> tag(daemon, nameOn(daemon).orElse(reference)));
    }
  }

  private void tag(Daemon daemon, String presentName) {
    String tag = byFixedTag().reference.substring(REPOSITORY.length() + 1);
    daemon.require(
        "POST", "/images/%s/tag?repo=%s&tag=%s".formatted(presentName, REPOSITORY, tag), null);
  }

  /**
   * Gets the image to a daemon that lacks it: from its registry, or else from the source.
   *
   * @return the names to delete there to undo this
   */
  List<String> deliver(Daemon source, Daemon target) {
    if (isInRegistry()) {
      target.pull(reference);
      return List.of(reference);
    }
    String present = nameOn(source).orElse(reference);
    // Saving by name keeps the tag, so that the operator can run commands on that server too.
    boolean isStillNamed =
        source.hasImage(name) && idOf(source, name).equals(idOf(source, present));
    // The operator may have loaded it already, into a store that gave it another id.
    boolean wasThere = isStillNamed && target.hasImage(name);
    String loaded = source.transferImage(isStillNamed ? name : present, target);
    if (!byFixedTag().isByFixedTag()) {
      return List.of(loaded);
    }
    tag(target, loaded);
    return wasThere ? List.of(byFixedTag().reference) : List.of(byFixedTag().reference, loaded);
  }

  @Override
  public String toString() {
    Matcher hash = SHORT_ID.matcher(reference);
    if (!hash.find()) {
      return name;
    }
    return SHORT_ID.matcher(name).lookingAt()
        ? hash.group(1)
        : name.split("@", 2)[0] + " (" + hash.group(1) + ")";
  }
}
