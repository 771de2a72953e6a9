package dev.trivet.installer.compose;

import dev.trivet.docker.http.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * Tells which values of a resolved project stand in its files as they are. Any other value may have
 * come from the environment, and so may be a secret. That includes those of included and extended
 * files, which are not read.
 */
public final class Literals {
  private final List<Json> documents;

  public Literals(List<Json> documents) {
    this.documents = List.copyOf(documents);
  }

  static Literals read(List<Path> files) {
    List<Json> documents = new ArrayList<>();
    for (Path file : files) {
      try {
        documents.add(YamlText.parse(Files.readString(file)));
      } catch (IOException | YAMLException _) {
        // Compose has accepted the project. This file's values merely count as secrets.
      }
    }
    return new Literals(documents);
  }

  /** For a setting that is a map, or a list of KEY=VALUE. */
  public boolean hasEntry(String[] setting, String key, String value) {
    return documents.stream()
        .map(document -> document.at(setting))
        .anyMatch(written ->
            (written.has(key) && written.text(key).equals(escape(value)))
                || written.texts().contains(key + "=" + escape(value)));
  }

  /**
   * For a setting that is a command line.
   *
   * @param words all of its resolved words
   */
  public boolean hasWord(String[] setting, List<String> words, String word) {
    for (Json document : documents) {
      Json written = document.at(setting);
      List<String> parts = written.list().isEmpty() ? List.of(written.text()) : written.texts();
      String line = String.join(" ", parts);
      if (!line.replace("$$", "").contains("$") && line.contains(escape(word))) {
        return true;
      }
      // A secret may equal another word, such as the user's name. Then the line has one too many.
      List<String> known =
          parts.size() == 1 && words.size() > 1 && !line.equals(escape(word))
              ? Stream.of(line.split("\\s+", -1)).toList()
              : parts;
      if (Collections.frequency(known, escape(word)) >= Collections.frequency(words, word)) {
        return true;
      }
    }
    return false;
  }

  /** A text as a Compose or stack file must spell it. */
  public static String escape(String text) {
    return text.replace("$", "$$");
  }
}
