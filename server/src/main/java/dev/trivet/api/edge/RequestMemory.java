package dev.trivet.api.edge;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Limits the heap that complete requests take. A parsed request can be a hundred times as large as
 * its bytes, so its size alone limits nothing.
 *
 * <p>There are two budgets. A call holds a {@link Share} for as long as it keeps its request, and
 * is rejected if that does not fit. A parser's temporary memory is awaited instead: parsers never
 * block, so it becomes free soon.
 *
 * <p>Thread-safe.
 */
public final class RequestMemory {
  /** Shared by all ports. */
  public static final RequestMemory PROCESS =
      new RequestMemory(Math.max(32 << 20, Runtime.getRuntime().maxMemory() / 5), 32 << 20);

  /** This much of each share is not counted, so that small requests are always served. */
  private static final int FREE_BYTES = 16 << 10;

  /** A parser that needs no more does not wait behind larger ones. */
  private static final int FREE_PARSER_BYTES = 256 << 10;

  private final SharedBudget held;
  private final int maxParserBytes;
  private final Semaphore parserBytes;

  RequestMemory(long maxHeldBytes, int maxParserBytes) {
    this.held = new SharedBudget(maxHeldBytes);
    this.maxParserBytes = maxParserBytes;
    this.parserBytes = new Semaphore(maxParserBytes, true);
  }

  /** The error for a request whose share does not fit. */
  public static TrivetException exhausted() {
    return ErrorCode.TOO_MANY_REQUESTS.exception("too many large requests at once");
  }

  /**
   * Runs a parser, which must not block, once it has its memory. Not for event loops.
   *
   * @param bytes what it needs; with more than the budget, it runs alone
   */
  public <T> T parse(long bytes, Supplier<T> parser) {
    if (bytes <= FREE_PARSER_BYTES) {
      return parser.get();
    }
    int permits = (int) Math.min(bytes, maxParserBytes);
    parserBytes.acquireUninterruptibly(permits);
    try {
      return parser.get();
    } finally {
      parserBytes.release(permits);
    }
  }

  /** For {@link Share#moveTo}. */
  public SharedBudget.Account newAccount() {
    return held.newAccount();
  }

  /** A share that counts as a connection of its own. */
  public Share newShare() {
    return new Share();
  }

  /** What one call holds. Once it is closed, it counts nothing. */
  public final class Share implements AutoCloseable {
    private SharedBudget.Account account = held.newAccount();
    private long bytes;
    private boolean isClosed;

    private Share() {}

    /** Returns false, and changes nothing, if the bytes do not fit. */
    public synchronized boolean tryAdd(long more) {
      return tryResize(bytes + more);
    }

    /**
     * Sets the share's size.
     *
     * @throws TrivetException TOO_MANY_REQUESTS if it does not fit
     */
    public void resize(long wanted) {
      if (!tryResize(wanted)) {
        throw exhausted();
      }
    }

    /**
     * Charges a connection with this share. Returns false, and empties it, if that has too much.
     */
    public synchronized boolean moveTo(SharedBudget.Account connection) {
      long size = bytes;
      resize(0);
      account = connection;
      return tryResize(size);
    }

    private synchronized boolean tryResize(long wanted) {
      if (isClosed) {
        return true;
      }
      long more = Math.max(wanted, FREE_BYTES) - Math.max(bytes, FREE_BYTES);
      if (more != 0 && !account.tryAdd(more, 0)) {
        return false;
      }
      bytes = wanted;
      return true;
    }

    @Override
    public synchronized void close() {
      resize(0);
      isClosed = true;
    }
  }
}
