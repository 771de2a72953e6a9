package dev.trivet.demo;

import java.io.IOException;

/**
 * A part of the demo other than keys: it stores data before the leader dies and checks it after.
 */
interface Act {
  void before() throws IOException, InterruptedException;

  /** Checks what {@link #before} stored, and releases its resources. */
  void after() throws IOException, InterruptedException;
}
