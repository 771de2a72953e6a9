package dev.trivet.client.internal.frames;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Collection;

/**
 * Waits for several connections at once. Used by one thread at a time, except for {@link #wakeUp}
 * and {@link #close}.
 */
public final class FrameWaiter implements AutoCloseable {
  private final Selector selector;

  public FrameWaiter() {
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("failed to open a selector: " + e.getMessage(), e);
    }
  }

  /**
   * Waits until one of the open connections may make progress, or for the timeout. May return
   * early. The caller then {@link FrameConnection#poll polls} each, which also sends its queued
   * bytes.
   *
   * @throws dev.trivet.errors.TrivetException OUTCOME_UNKNOWN if the thread is interrupted
   */
  public void await(Collection<FrameConnection> connections, long timeoutNanos) {
    try {
      for (SelectionKey key : selector.keys()) {
        if (key.isValid() && !connections.contains((FrameConnection) key.attachment())) {
          key.interestOps(0);
        }
      }
      for (FrameConnection connection : connections) {
        if (connection.isOpen() && connection.register(selector)) {
          return;
        }
      }
      if (timeoutNanos > 0) {
        selector.select(_ -> {}, Math.ceilDiv(timeoutNanos, 1_000_000));
      }
    } catch (ClosedChannelException | CancelledKeyException | ClosedSelectorException e) {
      // Another thread closed the connection, which the next poll reports.
      return;
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("failed to wait for a node: " + e.getMessage(), e);
    }
    if (Thread.currentThread().isInterrupted()) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for a node");
    }
  }

  /** Ends the current or the next wait. */
  public void wakeUp() {
    selector.wakeup();
  }

  @Override
  public void close() {
    try {
      selector.close();
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("failed to close a selector: " + e.getMessage(), e);
    }
  }
}
