package dev.trivet.driver.docker.keeper;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.mount.kernel.Descriptor;
import dev.trivet.mount.kernel.DescriptorSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver's descriptors, of which the keeper holds copies. The keeper may be missing or restart:
 * whenever one appears, it gets all of them. Thread-safe.
 */
public final class KeeperClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeeperClient.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Path path;
  private final Duty checker =
      Duty.named("keeper-check", Schedule.timeCritical(CHECK_INTERVAL)).running(this::check);

  // Guarded by this object's monitor.
  private final Map<String, Descriptor> descriptors = new HashMap<>();
  private @Nullable DescriptorSocket socket;
  private boolean isClosed;

  private KeeperClient(Path path) {
    this.path = path;
  }

  /** Takes over what the keeper holds for the previous driver, which must have ended. */
  public static KeeperClient start(DriverPaths paths) {
    KeeperClient client = new KeeperClient(paths.keeperSocket());
    client.inherit();
    DutyRunner.standalone().start(client.checker);
    return client;
  }

  private synchronized void inherit() {
    try {
      socket = DescriptorSocket.connect(path, TIMEOUT);
      list(descriptors::put);
    } catch (IOException e) {
      disconnect(e);
    }
  }

  private void list(BiConsumer<String, Descriptor> receiver) throws IOException {
    DescriptorSocket.Message next = request(DescriptorStore.NEXT, null);
    while (next.descriptor() != null) {
      String name = next.text().substring(DescriptorStore.OK.length());
      receiver.accept(name, next.descriptor());
      next = request(DescriptorStore.NEXT + name, null);
    }
  }

  /** All descriptors by name. Each stays open until it is dropped. */
  public synchronized Map<String, Descriptor> descriptors() {
    return Map.copyOf(descriptors);
  }

  /** Whether a keeper has all descriptors now. */
  public synchronized boolean check() {
    if (isClosed) {
      return false;
    }
    try {
      if (socket == null) {
        reconnect();
      } else {
        // No descriptor has the empty name.
        require(request(DescriptorStore.DROP, null));
      }
      return true;
    } catch (IOException e) {
      disconnect(e);
      return false;
    }
  }

  private void reconnect() throws IOException {
    socket = DescriptorSocket.connect(path, TIMEOUT);
    Map<String, Descriptor> held = new HashMap<>();
    try {
      list(held::put);
    } finally {
      held.values().forEach(Descriptor::close);
    }
    for (String name : held.keySet()) {
      if (!descriptors.containsKey(name)) {
        require(request(DescriptorStore.DROP + name, null));
      }
    }
    for (Map.Entry<String, Descriptor> each : descriptors.entrySet()) {
      require(request(DescriptorStore.PUT + each.getKey(), each.getValue()));
    }
    LOG.info("connected to the keeper");
  }

  /** Takes ownership of a descriptor. */
  public synchronized void put(String name, Descriptor descriptor) {
    drop(name);
    descriptors.put(name, descriptor);
    update(DescriptorStore.PUT + name, descriptor);
  }

  /** Closes a descriptor here and in the keeper. An unknown name is ignored. */
  public synchronized void drop(String name) {
    Descriptor dropped = descriptors.remove(name);
    if (dropped != null) {
      dropped.close();
      update(DescriptorStore.DROP + name, null);
    }
  }

  private void update(String text, @Nullable Descriptor descriptor) {
    try {
      require(request(text, descriptor));
    } catch (IOException e) {
      disconnect(e);
    }
  }

  private DescriptorSocket.Message request(String text, @Nullable Descriptor descriptor)
      throws IOException {
    if (socket == null) {
      throw new IOException("no keeper is running");
    }
    socket.send(text, descriptor);
    return socket.receive();
  }

  private static void require(DescriptorSocket.Message response) throws IOException {
    if (!response.text().equals(DescriptorStore.OK)) {
      throw new IOException("the keeper rejected a request");
    }
  }

  private void disconnect(IOException cause) {
    if (socket != null) {
      socket.close();
      socket = null;
      LOG.warn("lost the keeper, so mounts would end with this process: {}", cause.getMessage());
    }
  }

  /** The keeper keeps its copies. */
  @Override
  public synchronized void close() {
    isClosed = true;
    checker.close();
    descriptors.values().forEach(Descriptor::close);
    descriptors.clear();
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }
}
