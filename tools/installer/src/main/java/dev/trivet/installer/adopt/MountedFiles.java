package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.compose.ComposeProject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Writes the stack's {@code configs} and {@code secrets}: the project's, and its mounted files. */
final class MountedFiles {
  private static final long MAX_BYTES = 500 << 10;
  private static final int READABLE_BY_ALL = 0004;
  private static final int PERMISSIONS = 0777;

  /** Few people mark a configuration file as read-only, so the name must tell what is written. */
  private static final Pattern DATA =
      Pattern.compile("(?i)acme\\.json|.*\\.(db|sqlite3?|log|rdb|aof|dat)");

  private final ComposeProject project;
  private final Path stackDirectory;
  private final Findings findings;
  private final Json definitions = Json.object();
  private final Map<Path, String> keys = new HashMap<>();

  MountedFiles(ComposeProject project, Path stackDirectory, Findings findings) {
    this.project = project;
    this.stackDirectory = stackDirectory;
    this.findings = findings;
  }

  /** Converts a service's own configs and secrets. */
  void convertDeclared(Draft service) {
    for (String kind : List.of("configs", "secrets")) {
      for (Json item : service.source.list(kind)) {
        String key = item.has("source") ? item.text("source") : item.text();
        Json reference = Json.object().put("source", key);
        for (String field : List.of("target", "uid", "gid")) {
          if (item.has(field)) {
            reference.put(field, item.text(field));
          }
        }
        if (item.has("mode")) {
          // Compose 2 prints octal digits, and the others a decimal number.
          String mode = item.text("mode").replace("o", "");
          reference.put("mode", Long.parseLong(mode, mode.startsWith("0") ? 8 : 10));
        }
        service.append(reference, kind);
        define(kind, key);
      }
    }
  }

  private void define(String kind, String key) {
    Json declared = project.model().at(kind, key);
    Json definition = definitions.child(kind, key);
    if (project.isExternal(kind, key)) {
      definition.put("external", true).put("name", project.nameOf(kind, key));
    } else if (declared.has("file")) {
      Path file = project.directory().resolve(declared.text("file"));
      definition.put("file", relative(file));
      String problem = problemOf(file);
      if (!problem.isEmpty()) {
        findings.obstacle("%s.%s: %s %s", kind, key, file, problem);
      }
      for (String field : List.of("name", "template_driver", "labels")) {
        if (project.isStack() && declared.has(field)) {
          definition.put(field, declared.at(field));
        }
      }
    } else {
      findings.obstacle(
          "%s.%s: a stack cannot take it from 'content' or 'environment'; put it in a file",
          kind, key);
    }
  }

  /**
   * Converts the bind mount of a file. Everyone with access to the swarm can read a config, so a
   * file that not all users can read becomes a secret.
   *
   * @return what becomes of it
   */
  String convert(Draft service, Mount mount, Path file) {
    boolean isData =
        !mount.isReadOnly() && DATA.matcher(String.valueOf(file.getFileName())).matches();
    String problem =
        isData ? "looks like data, and a volume cannot be a single file" : problemOf(file);
    Map<String, Object> attributes = Map.of();
    try {
      attributes = Files.readAttributes(file, "unix:mode,uid,gid");
    } catch (IOException e) {
      problem = "cannot be read: " + e;
    }
    if (!problem.isEmpty()) {
      findings.obstacle(
          "%s: %s %s; mount a directory instead, or use --keep-local %s",
          service.name, file, problem, Names.quote(file));
      return file + " cannot be moved";
    }
    Json owner = Json.of(attributes);
    long mode = owner.number("mode") & PERMISSIONS;
    String kind = (mode & READABLE_BY_ALL) == 0 ? "secrets" : "configs";
    String key =
        keys.computeIfAbsent(
            file,
            _ ->
                Names.unused(
                    Names.slug(String.valueOf(file.getFileName())),
                    "-",
                    taken -> definitions.has(kind, taken) || project.model().has(kind, taken)));
    definitions.child(kind, key).put("file", relative(file));
    Json reference = Json.object().put("source", key).put("target", mount.target());
    for (String id : List.of("uid", "gid")) {
      if (owner.number(id) != 0) {
        reference.put(id, owner.text(id));
      }
    }
    service.append(reference.put("mode", mode), kind);
    return "%s becomes the %s %s%s"
        .formatted(
            file,
            kind.replaceFirst("s$", ""),
            key,
            mount.isReadOnly() ? "" : ", which the container can no longer write");
  }

  /** Empty if swarm accepts the file. */
  private static String problemOf(Path file) {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      return "is not a readable file";
    }
    long size = file.toFile().length();
    return size > 0 && size < MAX_BYTES
        ? ""
        : "has %d bytes, but a config or secret must have from 1 byte to 500 KiB".formatted(size);
  }

  private String relative(Path file) {
    return file.startsWith(stackDirectory)
        ? "./" + stackDirectory.relativize(file)
        : file.toString();
  }

  /** With the fields {@code configs} and {@code secrets}, if there are any. */
  Json definitions() {
    return definitions;
  }
}
