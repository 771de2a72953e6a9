package dev.trivet.installer.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmConfig;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.definitions.SavedSwarm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * What Trivet remembers of a stack, as a swarm config. Variables often have passwords, so they stay
 * in the swarm's own store, and never reach the readers of a volume or a backup without a key.
 *
 * @param name unique for its kind and stack
 * @param takenMillis of the volumes' snapshots, which tells them from later ones of their name; 0
 *     until they exist
 * @param volumes the id that each had, or 0
 */
public record StackRecord(
    Kind kind,
    String stack,
    String name,
    long takenMillis,
    Map<String, Long> volumes,
    SavedSwarm services) {
  private static final String KIND_LABEL = "dev.trivet.record";
  private static final String STACK_LABEL = "dev.trivet.record.stack";
  private static final String TAKEN_LABEL = "dev.trivet.record.taken";

  /** Docker's limit for a config. */
  private static final int MAX_BYTES = 500_000;

  /** What a record belongs to. */
  public enum Kind {
    /** The snapshots of its name. */
    SNAPSHOT,
    /** The state that the restore of this time has put into the trash. */
    UNDO,
    /** The copy of this name. It has no services. */
    COPY;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** A stack's records of one kind; those of all stacks if its name is empty. */
  public static List<StackRecord> list(Daemon manager, Kind kind, String stack) {
    String label = stack.isEmpty() ? KIND_LABEL + "=" + kind.word() : STACK_LABEL + "=" + stack;
    return new SwarmApi(manager)
        .configs(Daemon.filter("label", label)).stream()
            .filter(config -> kind.word().equals(config.labels().get(KIND_LABEL)))
            .map(config -> parse(kind, config))
            .toList();
  }

  static Optional<StackRecord> find(Daemon manager, Kind kind, String stack, String name) {
    return list(manager, kind, stack).stream().filter(each -> each.name.equals(name)).findFirst();
  }

  private static StackRecord parse(Kind kind, SwarmConfig config) {
    Json content = Json.parse(config.content());
    Map<String, Long> volumes = new TreeMap<>();
    content.fields("volumes").forEach((name, id) -> volumes.put(name, id.number()));
    try (InputStream services =
        new GZIPInputStream(
            new ByteArrayInputStream(Base64.getDecoder().decode(content.text("services"))))) {
      return new StackRecord(
          kind,
          config.labels().getOrDefault(STACK_LABEL, ""),
          content.text("name"),
          Long.parseLong(config.labels().getOrDefault(TAKEN_LABEL, "0")),
          volumes,
          SavedSwarm.parseFrom(services));
    } catch (IOException | IllegalArgumentException e) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the config %1$s is damaged; run 'docker config rm %1$s'".formatted(config.name()), e);
    }
  }

  /** Replaces the record of the same name. */
  public void write(Daemon manager) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(packed)) {
      services.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    byte[] content =
        Json.object()
            .put("name", name)
            .put("volumes", volumes)
            .put("services", Base64.getEncoder().encodeToString(packed.toByteArray()))
            .toString()
            .getBytes(UTF_8);
    if (content.length > MAX_BYTES) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the services and configs of %s take %d bytes, and the swarm can keep %d; use 'trivet volume snapshot create' and 'trivet swarm restore --data-only'"
              .formatted(stack, content.length, MAX_BYTES));
    }
    delete(manager);
    manager.post(
        "/configs/create",
        Json.object()
            .put("Name", configName())
            .put("Labels", Map.of(KIND_LABEL, kind.word(), STACK_LABEL, stack))
            .put("Data", Base64.getEncoder().encodeToString(content)));
  }

  /** Only the labels of a config can change. */
  void markTaken(Daemon manager, long millis) {
    SwarmConfig config = new SwarmApi(manager).config(configName());
    Json spec = config.spec().copy();
    spec.child("Labels").put(TAKEN_LABEL, Long.toString(millis));
    manager.require(
        "POST", "/configs/%s/update?version=%d".formatted(config.id(), config.version()), spec);
  }

  public void delete(Daemon manager) {
    manager.delete("/configs/" + configName());
  }

  private String configName() {
    return "trivet-%s-%s"
        .formatted(
            kind.word(),
            Hashing.sha256().hashString(stack + "/" + name, UTF_8).toString().substring(0, 20));
  }
}
