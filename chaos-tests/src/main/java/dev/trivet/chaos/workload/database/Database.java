package dev.trivet.chaos.workload.database;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The programs of one database system, for one data directory. */
public interface Database {
  /** Where a database keeps its files, and its socket on the local disk. */
  record Directories(Path data, Path sockets) {}

  /** Creates the data directory, durably. */
  void initialize() throws IOException;

  /** Instead of {@link #initialize}: prepares a copy of a running server's data directory. */
  default void adoptCopy() throws IOException {}

  /** The command of the server. It stays in the foreground and ends cleanly on SIGTERM. */
  List<String> server();

  /**
   * The command of a client that reads SQL from standard input, prints bare rows without buffering,
   * and exits at the first error.
   */
  List<String> client();

  /** Runs the system's own consistency check on the running server; returns what it found. */
  List<String> checkOnline() throws IOException;

  /** Verifies the page checksums of the stopped server; returns what it found. */
  List<String> checkOffline() throws IOException;
}
