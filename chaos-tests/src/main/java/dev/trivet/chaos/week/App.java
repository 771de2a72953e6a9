package dev.trivet.chaos.week;

import java.util.List;
import java.util.Locale;

/** The applications that the operator deploys. Each is a stack with the one service {@code app}. */
enum App {
  /** PostgreSQL with one replica. */
  DB(1),
  /** PostgreSQL with spares. */
  SPARED(3),
  /** A web server whose replicas store files on a shared volume. */
  WEB(3),
  /** A web server without a volume. */
  PLAIN(1),
  /** A web server whose replicas each have a volume that is named by their slot. */
  SLOTS(2);

  static final List<App> WITH_DATA = List.of(DB, SPARED, WEB);

  final int usualReplicas;

  App(int usualReplicas) {
    this.usualReplicas = usualReplicas;
  }

  static App named(String stack) {
    return valueOf(stack.toUpperCase(Locale.ROOT));
  }

  String stack() {
    return name().toLowerCase(Locale.ROOT);
  }

  String service() {
    return stack() + "_app";
  }

  String volume() {
    return stack() + "_data";
  }

  boolean isDatabase() {
    return this == DB || this == SPARED;
  }
}
