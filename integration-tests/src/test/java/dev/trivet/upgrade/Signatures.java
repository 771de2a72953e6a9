package dev.trivet.upgrade;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lines that describe types, and their text form: a type's name, followed by its lines, indented.
 * {@link ClassSignatures} and {@link ProtoSignatures} define the lines.
 */
final class Signatures {
  private static final String INDENT = "  ";

  private final SortedMap<String, SortedSet<String>> lines = new TreeMap<>();

  /** The union of these files. */
  static Signatures read(List<Path> files) {
    Signatures all = new Signatures();
    for (Path file : files) {
      try {
        all.addAll(parse(Files.readString(file)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return all;
  }

  static Signatures parse(String text) {
    Signatures parsed = new Signatures();
    String type = "";
    for (String line : text.lines().toList()) {
      if (line.isBlank() || line.startsWith("#")) {
        continue;
      }
      if (line.startsWith(INDENT)) {
        parsed.add(type, List.of(line.strip()));
      } else {
        type = line.strip();
      }
    }
    return parsed;
  }

  void add(String type, Collection<String> added) {
    added.forEach(line -> lines.computeIfAbsent(type, _ -> new TreeSet<>()).add(line));
  }

  void addAll(Signatures other) {
    other.lines.forEach(this::add);
  }

  Set<String> types() {
    return Collections.unmodifiableSet(lines.keySet());
  }

  Set<String> of(String type) {
    return Collections.unmodifiableSet(lines.getOrDefault(type, Collections.emptySortedSet()));
  }

  Signatures without(Signatures other) {
    Signatures rest = new Signatures();
    lines.forEach(
        (type, own) ->
            rest.add(type, own.stream().filter(line -> !other.of(type).contains(line)).toList()));
    return rest;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    lines.forEach(
        (type, own) -> {
          text.append(type).append('\n');
          own.forEach(line -> text.append(INDENT).append(line).append('\n'));
        });
    return text.toString();
  }
}
