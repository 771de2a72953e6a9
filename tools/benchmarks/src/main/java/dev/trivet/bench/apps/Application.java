package dev.trivet.bench.apps;

import java.io.IOException;

/** An installed and running program. Different clients may call it at the same time. */
interface Application {
  /**
   * Runs one operation of one of this program's rows, and checks its result.
   *
   * @throws IOException if the operation failed or its result was wrong
   */
  void operate(AppRow row, int client) throws IOException, InterruptedException;
}
