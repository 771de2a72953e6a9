package dev.trivet.chaos.workload.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The outcomes of clients' writes. Each name is written once, by one client, and is acknowledged,
 * unknown, or neither (rejected or never sent). Thread-safe.
 */
public final class Ledger {
  private final Map<String, String> acknowledged = new TreeMap<>();
  private final Set<String> unknown = new TreeSet<>();
  private long lastMillis = now();
  private long longestGapMillis;

  /** The write is guaranteed to be durable. */
  public synchronized void acknowledge(String name, String content) {
    acknowledged.put(name, content);
    long now = now();
    longestGapMillis = Math.max(longestGapMillis, now - lastMillis);
    lastMillis = now;
  }

  /** The write may have happened or may yet happen. */
  public synchronized void leaveOpen(String name) {
    unknown.add(name);
  }

  /** A copy of the acknowledged writes: content by name. */
  public synchronized Map<String, String> acknowledged() {
    return new TreeMap<>(acknowledged);
  }

  /**
   * What is wrong with what is stored; nothing if it matches the responses to clients.
   *
   * @param stored content by name
   */
  public synchronized List<String> differences(Map<String, String> stored) {
    List<String> broken = new ArrayList<>();
    acknowledged.forEach((name, content) -> {
      String there = stored.get(name);
      if (there == null) {
        broken.add("acknowledged " + name + " is lost");
      } else if (!there.equals(content)) {
        broken.add(name + " has other content than was acknowledged");
      }
    });
    for (String name : stored.keySet()) {
      if (!acknowledged.containsKey(name) && !unknown.contains(name)) {
        broken.add(name + " is there although its write was refused");
      }
    }
    return broken;
  }

  public synchronized int count() {
    return acknowledged.size();
  }

  synchronized int unknownCount() {
    return unknown.size();
  }

  /** The longest time without an acknowledgement since the last call of this method. */
  public synchronized long takeLongestGapMillis() {
    long now = now();
    long gap = Math.max(longestGapMillis, now - lastMillis);
    longestGapMillis = 0;
    lastMillis = now;
    return gap;
  }

  private static long now() {
    return System.nanoTime() / 1_000_000;
  }
}
