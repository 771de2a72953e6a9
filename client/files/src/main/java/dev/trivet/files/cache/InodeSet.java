package dev.trivet.files.cache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A bounded set of inode numbers. Once it is full, it contains every inode. Thread-safe. */
public final class InodeSet {
  private static final int MAX_INODES = 65_536;

  @GuardedBy("this") private final Set<Long> inodes = new HashSet<>();

  public synchronized void add(long inode) {
    if (inodes.size() < MAX_INODES) {
      inodes.add(inode);
    }
  }

  public void addAll(InodeSet other) {
    other.elements().forEach(this::add);
  }

  public synchronized List<Long> elements() {
    return List.copyOf(inodes);
  }

  public synchronized boolean isEmpty() {
    return inodes.isEmpty();
  }

  public synchronized boolean contains(long inode) {
    return inodes.size() == MAX_INODES || inodes.contains(inode);
  }
}
