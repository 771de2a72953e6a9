package dev.trivet.files.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.holders.HolderNetwork;
import dev.trivet.files.threads.Threads;
import dev.trivet.proto.journal.JournalRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to a journal's holders in the background, so that no fsync waits for a connection.
 * Thread-safe.
 */
final class HolderLinks {
  private static final Logger LOG = LoggerFactory.getLogger(HolderLinks.class);
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

  private final HolderNetwork network;
  private final Map<Long, HolderLink> links = new ConcurrentHashMap<>();

  @GuardedBy("this") private final Set<String> connecting = new HashSet<>();

  @GuardedBy("this") private final Map<String, Long> lastMemberAt = new HashMap<>();

  @GuardedBy("this") private List<Long> holders = List.of();

  HolderLinks(HolderNetwork network) {
    this.network = network;
  }

  /** The link may be closed. */
  @Nullable HolderLink to(long holder) {
    return links.get(holder);
  }

  /** Starts to connect to the holders that have no open link, and closes links to other nodes. */
  synchronized void connect(JournalRecord journal) {
    retain(journal.getHoldersList());
    if (holders.stream().allMatch(this::isConnected)) {
      return;
    }
    // Behind NAT, only the configured endpoints are reachable.
    Set<String> endpoints = new HashSet<>(network.endpoints());
    endpoints.addAll(journal.getAddressesList());
    for (String endpoint : endpoints) {
      if (!isConnected(lastMemberAt.getOrDefault(endpoint, 0L)) && connecting.add(endpoint)) {
        Threads.start("journal-connect", () -> connect(endpoint));
      }
    }
  }

  synchronized void closeAll() {
    retain(List.of());
    lastMemberAt.clear();
  }

  @GuardedBy("this") private void retain(List<Long> wanted) {
    holders = wanted;
    for (HolderLink link : List.copyOf(links.values())) {
      if (!wanted.contains(link.holder)) {
        links.remove(link.holder);
        link.connection.close();
      }
    }
  }

  private boolean isConnected(long holder) {
    HolderLink link = links.get(holder);
    return link != null && link.connection.isOpen();
  }

  private void connect(String endpoint) {
    try {
      add(endpoint, new HolderLink(network.connect(endpoint, CONNECT_LIMIT)));
    } catch (TrivetException e) {
      LOG.debug("no journal connection to {}: {}", endpoint, e.getMessage());
    } finally {
      synchronized (this) {
        connecting.remove(endpoint);
      }
    }
  }

  private synchronized void add(String endpoint, HolderLink link) {
    lastMemberAt.put(endpoint, link.holder);
    if (holders.contains(link.holder) && !isConnected(link.holder)) {
      links.put(link.holder, link);
    } else {
      link.connection.close();
    }
  }
}
