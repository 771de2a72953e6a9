package dev.trivet.docker.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Document;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Keeps {@code docker service rollback} working after Trivet has changed a service for a while.
 *
 * <p>Swarm remembers one earlier spec, and every change overwrites it. The only way to put it back
 * is to deploy it, which would start the old version. So Trivet leaves a <em>stand-in</em> there:
 * the present spec with a label that holds the real one. A rollback to the stand-in restarts
 * nothing, and the driver on a manager then deploys what the label holds.
 */
public final class RollbackTarget {
  public static final String LABEL = "dev.trivet.rollback-to";

  private RollbackTarget() {}

  /** The spec to which a rollback of the service leads, as JSON; empty if there is none. */
  public static String of(Service service) {
    ServiceSpec previous = service.previousSpec();
    if (previous == null) {
      return "";
    }
    return isStandIn(previous, service.spec())
        ? previous.label(LABEL)
        : withoutLabel(previous).copy().toString();
  }

  /**
   * Makes a last change, after which a rollback leads to the target. It takes two updates, and a
   * second call makes the one that is missing.
   *
   * @param target what {@link #of} returned before the first change
   * @param change returns false to leave the service as it is
   */
  public static void leave(
      SwarmApi swarm, String service, String target, Predicate<ServiceEditor> change) {
    swarm.update(
        service,
        spec -> {
          if (change.test(spec)) {
            spec.setLabel(LABEL, target);
          }
        });
    swarm.update(service, spec -> spec.removeLabel(LABEL));
  }

  /**
   * The spec to deploy, if someone has just rolled the service back to a stand-in. Swarm's own
   * rollback of a failed update leaves no previous spec, and so never goes two versions back.
   */
  public static Optional<Json> requested(Service service) {
    Service.Update update = service.update();
    ServiceSpec previous = service.previousSpec();
    boolean isRequested =
        update != null
            && update.state().startsWith("rollback_")
            && previous != null
            && isStandIn(service.spec(), previous);
    return Optional.of(service.spec().label(LABEL))
        .filter(target -> isRequested && target.startsWith("{"))
        .map(Json::parse);
  }

  /** Deploys the requested spec, unless the service has changed since it was read. */
  public static void complete(SwarmApi swarm, Service service, Json requested) {
    swarm.update(
        service.id(),
        current -> {
          if (current.spec().document().equals(service.spec().document())) {
            current.replaceWith(requested);
          }
        });
  }

  private static boolean isStandIn(ServiceSpec spec, ServiceSpec original) {
    return spec.hasLabel(LABEL) && withoutLabel(spec).equals(original.document());
  }

  private static Document withoutLabel(ServiceSpec spec) {
    ServiceEditor plain = spec.edit();
    plain.removeLabel(LABEL);
    return plain.spec().document();
  }
}
