package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.compose.ComposeProject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Applies the manual's advice on failovers to a service, as {@code deploy/examples} does. Only this
 * class knows which services are databases.
 */
final class FailoverAdvice {
  private static final Pattern VERSION = Pattern.compile(":(\\d{1,3})(?:\\.(\\d{1,3}))?[^/]*$");
  private static final Pattern DATABASE_FILE =
      Pattern.compile("PG_VERSION|ibdata1|WiredTiger|.*\\.(sqlite3?|db-wal)");
  private static final Pattern PIN = Pattern.compile("\\s*node\\.(hostname|id)\\s*==.*");
  private static final Pattern ON_WORKERS =
      Pattern.compile("(?i)\\s*node\\.role\\s*(==\\s*worker|!=\\s*manager)\\s*");

  /** Known by the last part of the image's name, or by a variable that the official image sets. */
  private enum Database {
    POSTGRES("postgres(ql)?|postgis|pgvector|pgvecto-rs|timescaledb(-ha)?", "PG_MAJOR"),
    MARIADB("mariadb", "MARIADB_VERSION"),
    MYSQL("mysql(-server)?|percona(-server)?", "MYSQL_MAJOR"),
    MONGODB("mongo(db)?", "MONGO_MAJOR"),
    REDIS("redis|valkey", "REDIS_VERSION");

    private final String images;
    private final String variable;

    Database(String images, String variable) {
      this.images = images;
      this.variable = variable;
    }
  }

  private final ComposeProject project;
  private final Findings findings;

  FailoverAdvice(ComposeProject project, Findings findings) {
    this.project = project;
    this.findings = findings;
  }

  private static String imageNameOf(Json service) {
    return service
        .text("image")
        .replaceFirst("@.*", "")
        .replaceFirst(".*/", "")
        .replaceFirst(":.*", "");
  }

  private static Optional<Database> databaseOf(Json service, Map<String, String> imageVariables) {
    return Stream.of(Database.values())
        .filter(each ->
            imageNameOf(service).matches(each.images) || imageVariables.containsKey(each.variable))
        .findFirst();
  }

  /** A job uses a database's image only for its client programs. */
  private static Optional<Database> databaseOf(Draft service) {
    return service.isJob ? Optional.empty() : databaseOf(service.source, service.imageVariables());
  }

  /** For a service as Compose resolved it, and one of its containers. */
  static boolean isDatabase(Json service, Container container) {
    return databaseOf(service, Settings.entries(container.inspected().environment())).isPresent();
  }

  /** A database that may move between the managers can have a spare on each of two others. */
  static boolean canHaveSpares(Draft service) {
    return !service.isPinned
        && databaseOf(service).isPresent()
        && service.source.texts("deploy", "placement", "constraints").stream()
            .noneMatch(ON_WORKERS.asMatchPredicate());
  }

  /** Whether the service is a database, and writes its files to this volume of the stack. */
  static boolean keepsDatabaseIn(Draft service, String key) {
    return databaseOf(service).isPresent()
        && service.target.list("volumes").stream()
            .map(Mount::parse)
            .filter(mount -> mount.source().equals(key) && !mount.isReadOnly())
            .anyMatch(mount -> mount.target().matches("/(var/lib|data|bitnami|config)(/.*)?"));
  }

  /** Also finds the SQLite database of an application, if it is near the top of the directory. */
  static boolean hasDatabaseFiles(Path directory) {
    try (Stream<Path> files = Files.walk(directory, 2)) {
      return files.anyMatch(
          file -> DATABASE_FILE.matcher(String.valueOf(file.getFileName())).matches());
    } catch (IOException | UncheckedIOException _) {
      return false; // The copy reports a directory that it cannot read.
    }
  }

  /**
   * Changes the service.
   *
   * @param volumes its new volumes
   * @param overlays the keys of its overlay networks
   */
  void apply(Draft service, List<Plan.Volume> volumes, List<String> overlays) {
    Json deploy = service.target.child("deploy");
    if (!project.isStack() && !overlays.isEmpty() && !deploy.has("endpoint_mode")) {
      deploy.put("endpoint_mode", "dnsrr");
    }
    if (!project.isStack()
        && imageNameOf(service.source).matches("nginx.*|haproxy")
        && project.services().size() > 1) {
      findings.note(
          "%s: a service has a new address after each start, so a proxy must look up its name again: docs/how-to/adopt.md#after-the-move",
          service.name);
    }
    restartQuickly(service);
    if (volumes.stream().anyMatch(volume -> !volume.isShared())) {
      stopFirst(service);
    }
    if (!volumes.isEmpty() && !service.isPinned) {
      unpin(service);
    }
    Optional<Database> database = databaseOf(service);
    if (database.isEmpty() || volumes.isEmpty()) {
      return;
    }
    if (!service.target.has("stop_grace_period")) {
      service.target.put("stop_grace_period", "30s");
    }
    checkFlushMethod(service, database.get());
    if (volumes.stream().anyMatch(Plan.Volume::hasSpares)) {
      addSpares(service);
    }
  }

  /** An exclusive volume has one writing container, also during an update. */
  static void stopFirst(Draft service) {
    service.target.child("deploy", "update_config").put("order", "stop-first");
    service.target.child("deploy", "rollback_config").put("order", "stop-first");
  }

  private void addSpares(Draft service) {
    Json deploy = service.target.child("deploy").put("replicas", 3);
    deploy.child("restart_policy").put("condition", "any").remove("max_attempts");
    Json placement = deploy.child("placement").put("max_replicas_per_node", 1);
    if (placement.texts("constraints").stream().noneMatch(each -> each.contains("node.role"))) {
      placement.put(
          "constraints",
          Stream.concat(placement.texts("constraints").stream(), Stream.of("node.role == manager"))
              .toList());
    }
    findings.note(
        "%s: it gets two spares, so 'docker service ls' shows 1/3: docs/how-to/spares.md",
        service.name);
  }

  private void restartQuickly(Draft service) {
    Json policy = service.target.child("deploy", "restart_policy");
    if (!policy.has("condition")) {
      policy.put("condition", service.isJob ? "on-failure" : "any");
    }
    if (service.isJob && !policy.text("condition").equals("any")) {
      service.target.child("deploy", "labels").put(Jobs.LABEL, "true");
      findings.note(
          "%s: it counts as a job, which runs once more, and again only if it fails; to prevent that, set its replicas to 0 in the stack file",
          service.name);
    }
    if (!policy.has("delay")) {
      policy.put("delay", "1s");
    }
  }

  /** Whether a constraint names one server. */
  static boolean isPin(String constraint) {
    return PIN.matcher(constraint).matches();
  }

  private void unpin(Draft service) {
    Json placement = service.target.at("deploy", "placement");
    List<String> constraints = placement.texts("constraints");
    for (String constraint : constraints) {
      findings.note(
          "%s: the constraint '%s' %s",
          service.name,
          constraint,
          isPin(constraint)
              ? "is removed, so that it can move"
              : "stays, and limits where it can move");
    }
    if (!constraints.isEmpty()) {
      placement.put(
          "constraints", constraints.stream().filter(PIN.asMatchPredicate().negate()).toList());
    }
  }

  private void checkFlushMethod(Draft service, Database database) {
    Matcher tag = VERSION.matcher(service.source.text("image").replaceFirst("@.*", ""));
    if ((database == Database.MARIADB || database == Database.MYSQL)
        && tag.find()
        && tag.group(2) != null
        && !service.source.at("command").toString().contains("O_DIRECT")) {
      int[] version = {Integer.parseInt(tag.group(1)), Integer.parseInt(tag.group(2))};
      int[] firstSafe = database == Database.MARIADB ? new int[] {10, 6} : new int[] {8, 4};
      if (Arrays.compare(version, firstSafe) < 0) {
        findings.note(
            "%s: set innodb_flush_method=O_DIRECT, which is not this version's default: docs/reference/volumes-and-blobs.md#durability-of-files",
            service.name);
      }
    }
  }
}
