package dev.trivet.driver.docker.keeper;

import dev.trivet.mount.kernel.Descriptor;
import dev.trivet.mount.kernel.DescriptorSocket;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds descriptors by name. A request is a verb, a space and a name, and gets one response:
 *
 * <ul>
 *   <li>{@code PUT name}, with a descriptor: {@code OK}, or {@code NO} at the limit;
 *   <li>{@code DROP name}: {@code OK};
 *   <li>{@code NEXT name}: {@code OK following-name} with its descriptor, or {@code NO}.
 * </ul>
 */
final class DescriptorStore {
  static final String PUT = "PUT ";
  static final String DROP = "DROP ";
  static final String NEXT = "NEXT ";
  static final String OK = "OK ";
  static final String NO = "NO ";

  /** Without a driver, programs would hang on their mounts forever. After this they get errors. */
  private static final Duration ORPHANED = Duration.ofSeconds(60);

  private static final int MAX_DESCRIPTORS = 8192;
  private static final int MAX_CLIENTS = 8;

  private final DescriptorSocket listener;

  // Guarded by this object's monitor.
  private final NavigableMap<String, Descriptor> descriptors = new TreeMap<>();
  private int clients;
  private long accepted;

  private DescriptorStore(DescriptorSocket listener) {
    this.listener = listener;
  }

  /** Replaces a socket that an earlier keeper has left. */
  static DescriptorStore listen(DriverPaths paths) throws IOException {
    paths.createStateDirectory();
    Path socket = paths.keeperSocket();
    if (isServed(socket)) {
      throw new IOException("another keeper is listening on " + socket);
    }
    Files.deleteIfExists(socket);
    return new DescriptorStore(DescriptorSocket.listen(socket));
  }

  private static boolean isServed(Path socket) {
    try (var _ = DescriptorSocket.connect(socket, Duration.ofSeconds(1))) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  void serve() throws IOException {
    while (true) {
      DescriptorSocket client = listener.accept();
      if (admit()) {
        Thread.ofPlatform().daemon().name("keeper-client").start(() -> serve(client));
      } else {
        client.close();
      }
    }
  }

  private synchronized boolean admit() {
    if (clients == MAX_CLIENTS) {
      return false;
    }
    clients++;
    accepted++;
    return true;
  }

  private void serve(DescriptorSocket client) {
    try (client) {
      while (true) {
        respond(client, client.receive());
      }
    } catch (EOFException _) {
      // The driver has ended.
    } catch (IOException e) {
      Keeper.log("lost a driver: " + e.getMessage());
    } finally {
      left();
    }
  }

  private synchronized void respond(DescriptorSocket client, DescriptorSocket.Message request)
      throws IOException {
    int space = request.text().indexOf(' ');
    String verb = request.text().substring(0, space + 1);
    String name = request.text().substring(space + 1);
    Descriptor given = request.descriptor();
    if (verb.equals(PUT) && given != null && descriptors.size() < MAX_DESCRIPTORS) {
      close(descriptors.put(name, given));
      client.send(OK, null);
      return;
    }
    close(given);
    Map.Entry<String, Descriptor> next = descriptors.higherEntry(name);
    if (verb.equals(DROP)) {
      close(descriptors.remove(name));
      client.send(OK, null);
    } else if (verb.equals(NEXT) && next != null) {
      client.send(OK + next.getKey(), next.getValue());
    } else {
      client.send(NO, null);
    }
  }

  private synchronized void left() {
    clients--;
    long seen = accepted;
    if (clients == 0 && !descriptors.isEmpty()) {
      CompletableFuture.delayedExecutor(ORPHANED.toSeconds(), TimeUnit.SECONDS)
          .execute(() -> dropAllUnlessAcceptedSince(seen));
    }
  }

  private synchronized void dropAllUnlessAcceptedSince(long seen) {
    if (accepted == seen) {
      Keeper.log("no driver for " + ORPHANED.toSeconds() + " s; ending its mounts");
      descriptors.values().forEach(Descriptor::close);
      descriptors.clear();
    }
  }

  private static void close(@Nullable Descriptor descriptor) {
    if (descriptor != null) {
      descriptor.close();
    }
  }
}
