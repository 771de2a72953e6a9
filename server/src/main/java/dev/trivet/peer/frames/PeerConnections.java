package dev.trivet.peer.frames;

import com.google.common.net.HostAndPort;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * The pool of framed connections to one member. Its callers limit how many are in use. Thread-safe.
 */
public final class PeerConnections implements AutoCloseable {
  private static final int MAX_IDLE = 16;

  private final String address;
  private final @Nullable SslContext tls;
  private final String hello;

  /** The most recently used comes first. */
  @GuardedBy("this") private final Deque<PeerConnection> idle = new ArrayDeque<>();

  @GuardedBy("this") private @Nullable Future<InetAddress[]> lookup;

  @GuardedBy("this") private boolean isClosed;

  /** Lets any thread make one use of a connection fail, without affecting the next. */
  public static final class Cancellation {
    @GuardedBy("this") private @Nullable PeerConnection connection;

    @GuardedBy("this") private boolean isCancelled;

    /** Does not block. */
    public synchronized void cancel() {
      isCancelled = true;
      if (connection != null) {
        connection.cancel();
      }
    }

    private synchronized void attach(PeerConnection used) {
      connection = used;
      if (isCancelled) {
        used.cancel();
      }
    }

    private synchronized void detach() {
      connection = null;
    }
  }

  /**
   * Opens no connection yet.
   *
   * @param address host:port; with TLS, the member's certificate must name the host
   * @param hello the credential for each connection
   */
  public PeerConnections(String address, @Nullable SslContext tls, String hello) {
    this.address = address;
    this.tls = tls;
    this.hello = hello;
  }

  /**
   * Returns a connection on which a first request has succeeded. The request is repeated on a new
   * connection if the member has closed the pooled one. The caller closes or releases the result.
   */
  public PeerConnection begin(
      int type, ByteBuffer request, Duration timeout, Cancellation cancellation) {
    return open(
        connection -> {
          connection.send(type, timeout, request);
          connection.awaitResponses(0, timeout);
        },
        timeout,
        cancellation);
  }

  /**
   * Makes an idempotent request.
   *
   * @param buffers supplies the memory for a large response, given its size
   * @param onResponse must not retain the response
   */
  public void exchange(
      int type,
      ByteBuffer request,
      Duration timeout,
      IntFunction<ByteBuffer> buffers,
      Consumer<ByteBuffer> onResponse) {
    Cancellation unused = new Cancellation();
    Consumer<PeerConnection> only =
        connection -> {
          connection.send(type, timeout, request);
          onResponse.accept(connection.receive(timeout, buffers));
        };
    release(open(only, timeout, unused), unused);
  }

  private PeerConnection open(
      Consumer<PeerConnection> first, Duration timeout, Cancellation cancellation) {
    PeerConnection pooled = poll();
    if (pooled != null) {
      try {
        cancellation.attach(pooled);
        return call(pooled, first, cancellation);
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.UNREACHABLE) {
          throw e;
        }
        // The others have been idle for longer.
        closeIdle();
        if (e.getCause() instanceof InterruptedIOException) {
          throw e;
        }
      }
    }
    return call(connect(timeout, cancellation), first, cancellation);
  }

  private PeerConnection call(
      PeerConnection connection, Consumer<PeerConnection> request, Cancellation cancellation) {
    try {
      request.accept(connection);
      return connection;
    } catch (RuntimeException e) {
      // A member with a full disk rejects every upload, which is not worth a handshake each time.
      release(connection, cancellation);
      throw e;
    }
  }

  /** Takes back a connection that has no open upload. */
  public void release(PeerConnection connection, Cancellation cancellation) {
    cancellation.detach();
    if (!connection.isReusable() || !offer(connection)) {
      connection.close();
    }
  }

  private synchronized boolean offer(PeerConnection connection) {
    return !isClosed && idle.size() < MAX_IDLE && idle.offerFirst(connection);
  }

  private synchronized @Nullable PeerConnection poll() {
    return idle.pollFirst();
  }

  private PeerConnection connect(Duration timeout, Cancellation cancellation) {
    HostAndPort target = HostAndPort.fromString(address);
    InetAddress[] hosts = resolve(target.getHost(), timeout);
    for (int i = 0; ; i++) {
      PeerConnection connection = create(target);
      try {
        cancellation.attach(connection);
        connection.connect(new InetSocketAddress(hosts[i], target.getPort()), hello, timeout);
        return connection;
      } catch (RuntimeException e) {
        boolean isRejected = !connection.isBroken();
        connection.close();
        if (isRejected || i == hosts.length - 1) {
          throw e;
        }
      }
    }
  }

  private PeerConnection create(HostAndPort target) {
    try {
      if (tls == null) {
        return new PeerConnection(address, null);
      }
      SSLEngine engine =
          tls.newEngine(ByteBufAllocator.DEFAULT, target.getHost(), target.getPort());
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      engine.setSSLParameters(parameters);
      engine.beginHandshake();
      return new PeerConnection(address, engine);
    } catch (IOException e) {
      throw ErrorCode.UNREACHABLE.exception("failed to connect to " + address + ": " + e, e);
    }
  }

  private InetAddress[] resolve(String host, Duration timeout) {
    try {
      return startLookup(host).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw ErrorCode.UNREACHABLE.exception("failed to resolve " + host, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }

  /**
   * On a platform thread, because a lookup has no timeout and would block a virtual thread's
   * carrier.
   */
  private synchronized Future<InetAddress[]> startLookup(String host) {
    if (lookup == null || lookup.isDone()) {
      FutureTask<InetAddress[]> task = new FutureTask<>(() -> InetAddress.getAllByName(host));
      Thread.ofPlatform().name("peer-resolve").daemon().start(task);
      lookup = task;
    }
    return lookup;
  }

  /** Closes the pooled connections, which may have outlived the member's process. */
  public void closeIdle() {
    for (PeerConnection each = poll(); each != null; each = poll()) {
      each.close();
    }
  }

  /** Connections that are in use are closed when they are released. */
  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    closeIdle();
  }
}
