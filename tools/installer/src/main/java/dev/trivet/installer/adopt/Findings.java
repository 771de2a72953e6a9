package dev.trivet.installer.adopt;

import com.google.errorprone.annotations.FormatMethod;
import java.util.LinkedHashSet;
import java.util.Set;

/** Collects the sentences of a {@link Plan}, each once. */
final class Findings {
  final Set<String> mounts = new LinkedHashSet<>();
  final Set<String> notes = new LinkedHashSet<>();
  final Set<String> obstacles = new LinkedHashSet<>();
  final Set<String> mismatches = new LinkedHashSet<>();

  @FormatMethod
  void note(String format, Object... values) {
    notes.add(format.formatted(values));
  }

  @FormatMethod
  void obstacle(String format, Object... values) {
    obstacles.add(format.formatted(values));
  }

  @FormatMethod
  void mismatch(String format, Object... values) {
    mismatches.add(format.formatted(values));
  }
}
