package dev.trivet.chaos.week;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the containers and the S3 client have written down. Thread-safe. */
final class Records {
  static final String S3 = "s3";

  /** A container began to run a version. */
  record Start(App app, int version, String container, long millis) {}

  /** A container made a write to its exclusive volume durable. */
  record Write(App app, String container, long beginMillis, long endMillis) {}

  /**
   * A container found this data in its volume.
   *
   * @param volume the application's stack, and its slot if it has a volume for each
   * @param origin the first container that had this data
   */
  record Origin(String volume, String origin, String container) {}

  /**
   * A client tried to add an element.
   *
   * @param acknowledgedMillis zero if it got no acknowledgement
   */
  record Attempt(String element, long beginMillis, long acknowledgedMillis) {}

  final Path directory;

  Records(Path directory) {
    this.directory = directory;
  }

  List<Start> starts() {
    return rows("starts")
        .map(row ->
            new Start(App.named(row[0]), Integer.parseInt(row[1]), row[2], Long.parseLong(row[3])))
        .toList();
  }

  List<Write> writes() {
    return rows("writes")
        .map(row ->
            new Write(App.named(row[0]), row[1], Long.parseLong(row[2]), Long.parseLong(row[3])))
        .toList();
  }

  List<Origin> origins() {
    return rows("origins").map(row -> new Origin(row[0], row[1], row[2])).toList();
  }

  /** Whether the container made its state durable when it was stopped. */
  boolean hasSaved(String container) {
    return rows("saves").anyMatch(row -> row[1].equals(container));
  }

  List<Attempt> attempts(String target) {
    Map<String, Long> acknowledged = new HashMap<>();
    rows("acknowledged")
        .filter(row -> row[0].equals(target))
        .forEach(row -> acknowledged.put(row[1], Long.parseLong(row[2])));
    return rows("attempts")
        .filter(row -> row[0].equals(target))
        .map(row ->
            new Attempt(row[1], Long.parseLong(row[2]), acknowledged.getOrDefault(row[1], 0L)))
        .toList();
  }

  /** By target. A job's write says nothing about the service. */
  Map<String, Long> lastAcknowledgements() {
    return rows("acknowledged")
        .filter(row -> !row[1].startsWith("job-"))
        .collect(Collectors.toMap(row -> row[0], row -> Long.parseLong(row[2]), Math::max));
  }

  void append(String file, String target, String element, long millis) {
    try {
      Files.writeString(
          directory.resolve(file),
          target + " " + element + " " + millis + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Each ends with a time, which a dying container may have failed to read. */
  private Stream<String[]> rows(String file) {
    try {
      Path path = directory.resolve(file);
      return (Files.exists(path) ? Files.readString(path) : "")
          .lines()
          .filter(line -> line.matches("\\S+( \\S+){1,2} \\d{13}"))
          .map(line -> line.split(" ", -1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
