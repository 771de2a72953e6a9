package dev.trivet.bench.apps;

import dev.trivet.errors.ErrorCode;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The workloads, in the order in which they run. */
enum AppRow {
  WIKI_IDLE_VIEW(Program.WIKI, "views/s"),
  WIKI_IDLE_EDIT(Program.WIKI, "edits/s"),
  WIKI_VIEW(Program.WIKI, "views/s"),
  WIKI_FIRST_VISIT(Program.WIKI, "views/s"),
  WIKI_EDIT(Program.WIKI, "edits/s"),
  WIKI_MIXED(Program.WIKI, "actions/s"),
  GIT_PUSH(Program.GIT, "pushes/s"),
  WORDPRESS_PAGE(Program.WORDPRESS, "views/s"),
  WORDPRESS_UPLOAD(Program.WORDPRESS, "uploads/s"),
  WORDPRESS_PLUGIN(Program.WORDPRESS, "updates/s");

  enum Program {
    WIKI,
    GIT,
    WORDPRESS
  }

  private final Program program;
  private final String unit;

  AppRow(Program program, String unit) {
    this.program = program;
    this.unit = unit;
  }

  /**
   * The rows that these names select, in their order of running. A program's name selects all of
   * its rows, and no name selects every row.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a name is unknown
   */
  static List<AppRow> select(List<String> names) {
    return names.isEmpty()
        ? List.of(values())
        : names.stream().flatMap(name -> named(name).stream()).distinct().sorted().toList();
  }

  private static List<AppRow> named(String name) {
    String constant = name.strip().replace('-', '_').toUpperCase(Locale.ROOT);
    List<AppRow> rows =
        Stream.of(values())
            .filter(row -> row.name().equals(constant) || row.program.name().equals(constant))
            .toList();
    if (rows.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' is not a row; choose from %s, or name a program: wiki, git or wordpress"
              .formatted(name, Stream.of(values()).map(AppRow::label).toList()));
    }
    return rows;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  Program program() {
    return program;
  }

  String unit() {
    return unit;
  }

  /** Whether one visitor runs it, who reads each page before asking for the next. */
  boolean isIdle() {
    return this == WIKI_IDLE_VIEW || this == WIKI_IDLE_EDIT;
  }

  /** Whether one client runs it. Neither a branch nor a plugin takes two updates at a time. */
  boolean isSerial() {
    return isIdle() || this == GIT_PUSH || this == WORDPRESS_PLUGIN;
  }
}
