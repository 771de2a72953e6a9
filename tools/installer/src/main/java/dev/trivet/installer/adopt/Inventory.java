package dev.trivet.installer.adopt;

import dev.trivet.docker.model.DockerImage;
import dev.trivet.docker.model.DockerVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What this server and the swarm have, as far as a plan depends on it.
 *
 * @param jobs the services that have run to their end
 * @param elsewhere for a stack, the other server that a service runs on
 * @param volumes by name
 * @param images finds an image on this server, never in a registry
 */
public record Inventory(
    List<Container> containers,
    Set<String> jobs,
    Map<String, Host> elsewhere,
    Map<String, DockerVolume> volumes,
    Function<String, Optional<DockerImage>> images,
    Swarm swarm) {

  /** A server of the swarm. Unlike its id, its name may be that of another too. */
  public record Host(String id, String name) {}

  /**
   * The swarm that gets the stack.
   *
   * @param host this server
   * @param networks the names of those that services can join
   * @param mtu of Trivet's own network
   * @param ports those that Trivet's nodes publish
   * @param canPull whether a registry has the image with this NAME@DIGEST
   * @param hasOneWriter whether a Trivet volume of this name exists, and is exclusive without
   *     spares
   */
  public record Swarm(
      Host host,
      Set<String> networks,
      long mtu,
      Set<Long> ports,
      Predicate<String> canPull,
      Predicate<String> hasOneWriter) {}

  List<Container> containersOf(String service) {
    return containers.stream().filter(each -> each.service().equals(service)).toList();
  }
}
