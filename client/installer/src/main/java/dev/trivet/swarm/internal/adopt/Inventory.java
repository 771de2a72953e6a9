package dev.trivet.swarm.internal.adopt;

import dev.trivet.swarm.docker.internal.api.DockerImage;
import dev.trivet.swarm.docker.internal.api.DockerVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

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
    Map<String, String> elsewhere,
    Map<String, DockerVolume> volumes,
    Function<String, Optional<DockerImage>> images,
    Swarm swarm) {
  /**
   * The swarm that gets the stack.
   *
   * @param hostname this server's
   * @param networks the names of those that services can join
   * @param mtu of Trivet's own network
   * @param ports those that Trivet's nodes publish
   */
  public record Swarm(String hostname, Set<String> networks, long mtu, Set<Long> ports) {}

  List<Container> containersOf(String service) {
    return containers.stream().filter(each -> each.service().equals(service)).toList();
  }
}
