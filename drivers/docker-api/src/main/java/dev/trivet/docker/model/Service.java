package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A swarm service. {@link SwarmApi#update} changes one.
 *
 * @param previousSpec to which a rollback returns; null if there is none
 * @param update null if the service was never updated
 */
public record Service(
    String id,
    Instant createdAt,
    Instant updatedAt,
    ServiceSpec spec,
    @Nullable ServiceSpec previousSpec,
    @Nullable Update update) {
  /** The label in which {@code docker stack deploy} keeps the image's name as it was given. */
  public static final String IMAGE_LABEL = "com.docker.stack.image";

  /**
   * The latest update or rollback.
   *
   * @param state such as updating, paused or completed; empty if it has not begun
   * @param startedAt null if it has not begun
   */
  public record Update(String state, @Nullable Instant startedAt) {
    static Update parse(Document status) {
      return new Update(
          status.textOrEmpty("State"), status.has("StartedAt") ? status.time("StartedAt") : null);
    }
  }

  public static Service parse(Json json) {
    Document service = Document.of("service", json);
    return new Service(
        service.text("ID"),
        service.time("CreatedAt"),
        service.time("UpdatedAt"),
        ServiceSpec.parse(service.object("Spec")),
        service.has("PreviousSpec") ? ServiceSpec.parse(service.object("PreviousSpec")) : null,
        service.has("UpdateStatus") ? Update.parse(service.object("UpdateStatus")) : null);
  }

  public String name() {
    return spec.name();
  }

  public ContainerSpec container() {
    return spec.container();
  }

  public String image() {
    return container().image();
  }

  public String imageName() {
    String name = spec.label(IMAGE_LABEL);
    return name.isEmpty() ? image() : name;
  }

  /** Empty if the variable is not set. */
  public String variable(String name) {
    return container().variable(name);
  }

  /** The name of the secret that is mounted as this file; empty if there is none. */
  public String secret(String file) {
    return container().secret(file);
  }

  /** Whether an update or a rollback is replacing its tasks. */
  public boolean isUpdating() {
    return update != null && update.state().matches("updating|rollback_started");
  }

  /** Whether an update or a rollback has stopped after a failure. */
  public boolean isUpdatePaused() {
    return update != null && update.state().matches("paused|rollback_paused");
  }

  /** Whether the task was made from the service's present container settings. */
  public boolean isCurrent(Task task) {
    return task.container().equals(container());
  }
}
