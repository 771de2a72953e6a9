package dev.trivet.cli.volume;

import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.restore.Times;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Clock;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** The arguments that name a snapshot: {@code VOLUME@NAME}, or volumes followed by the name. */
record SnapshotArgument(List<String> volumes, String name) {
  private static final Pattern SPACE_BETWEEN_WORDS = Pattern.compile("[^\\s,]\\s+[^\\s,]");

  /** Volumes may also be separated by commas. */
  static SnapshotArgument parse(List<String> arguments) {
    for (int i = 0; i < arguments.size(); i++) {
      requireNoSpaceInName(arguments.get(i), i > 0 && i == arguments.size() - 1);
    }
    List<String> words = words(arguments);
    List<String> parts =
        words.stream().flatMap(word -> Arrays.stream(word.split("@", -1))).toList();
    int separators = parts.size() - words.size();
    boolean isValid =
        parts.size() >= 2
            && !parts.contains("")
            && (separators == 0 || (separators == 1 && words.getLast().contains("@")));
    if (!isValid) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "name a snapshot as VOLUME@NAME or VOLUME NAME, got '" + String.join(" ", words) + "'");
    }
    return new SnapshotArgument(parts.subList(0, parts.size() - 1), parts.getLast());
  }

  /**
   * Reads several snapshots, each of one volume. The first is {@code VOLUME@NAME} or {@code VOLUME
   * NAME}, and a further name without a volume belongs to the volume before it.
   */
  static List<SnapshotArgument> parseEach(List<String> arguments) {
    for (int i = 0; i < arguments.size(); i++) {
      requireNoSpaceInName(arguments.get(i), i > 0);
    }
    List<String> words = words(arguments);
    int firstWords =
        Math.min(words.size(), !words.isEmpty() && words.getFirst().contains("@") ? 1 : 2);
    SnapshotArgument last = parse(words.subList(0, firstWords));
    Set<SnapshotArgument> all = new LinkedHashSet<>(List.of(last));
    for (String word : words.subList(firstWords, words.size())) {
      last = parse(word.contains("@") ? List.of(word) : List.of(last.volume(), word));
      all.add(last);
    }
    return List.copyOf(all);
  }

  /** A quoted name such as 'before upgrade' must not be taken for two words. */
  private static void requireNoSpaceInName(String argument, boolean isName) {
    int at = argument.lastIndexOf('@');
    String name = argument.substring(at + 1).strip();
    if ((isName || at >= 0) && SPACE_BETWEEN_WORDS.matcher(name).find()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a snapshot's name cannot contain spaces: write '%s' as '%s'"
              .formatted(name, name.replaceAll("\\s+", "-")));
    }
  }

  private static List<String> words(List<String> arguments) {
    return Arrays.stream(String.join(" ", arguments).split("[\\s,]+"))
        .filter(word -> !word.isEmpty())
        .toList();
  }

  /**
   * Replaces a time in {@code VOLUME@TIME} by the newest snapshot up to it, and says which that is.
   */
  static String resolve(String source, TrivetClient client, Output output) {
    FileAddress address = new FileAddress(source, "/");
    String text = address.state();
    if (!Times.isTime(text)) {
      return source;
    }
    Clock clock = Times.localClock();
    VolumeSnapshot snapshot =
        Times.choose(client.volumes().snapshots().list(address.name()), text, clock)
            .orElseThrow(() ->
                ErrorCode.SNAPSHOT_NOT_FOUND.exception(
                    address.name()
                        + " has no snapshot"
                        + Times.describe(Times.limitOf(text, clock).orElseThrow())));
    if (!snapshot.getName().equals(text)) {
      output.hint(
          "using the snapshot %s of %s"
              .formatted(snapshot.getName(), Output.time(snapshot.getCreatedMillis())));
    }
    return address.name() + "@" + snapshot.getName();
  }

  String fullName() {
    return volume() + "@" + name;
  }

  /** For commands that take one volume. */
  String volume() {
    if (volumes.size() != 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "this command takes one volume, got " + String.join(", ", volumes));
    }
    return volumes.getFirst();
  }
}
