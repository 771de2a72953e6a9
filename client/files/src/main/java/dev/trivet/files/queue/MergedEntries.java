package dev.trivet.files.queue;

import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive entries as one command, in which a file's small writes are merged into the last of
 * them. A database's log then becomes one slice, and a page that was rewritten is stored once. The
 * command is atomic, so no state in between can be seen.
 */
final class MergedEntries {
  /** An entry, with the data of the earlier writes that were merged into it. */
  private static final class Part {
    final QueuedChange entry;
    final TreeMap<Long, FileRange> ranges = new TreeMap<>();
    long minimumSize;
    @Nullable Payload payload;

    /** Of its first operation in the command. */
    int index;

    Part(QueuedChange entry) {
      this.entry = entry;
      this.payload = entry.payload;
    }

    /** Adds those bytes of a write that no later one has replaced. */
    void addOlder(QueuedChange write, Payload data) {
      minimumSize = Math.max(minimumSize, write.write().getMinimumSizeBytes());
      for (FileRange range : data.ranges()) {
        long at = range.offset();
        while (at < range.end()) {
          Map.Entry<Long, FileRange> floor = ranges.floorEntry(at);
          if (floor != null && floor.getValue().end() > at) {
            at = floor.getValue().end();
          } else {
            long end =
                Math.min(
                    range.end(), Objects.requireNonNullElse(ranges.higherKey(at), Long.MAX_VALUE));
            ranges.put(at, range.between(at, end));
            at = end;
          }
        }
      }
    }
  }

  private final List<QueuedChange> entries;
  private final Deque<Part> parts = new ArrayDeque<>();
  private final Part[] partOfEntry;

  /** Copies, because the entries' own payloads must stay inline. */
  private final List<Payload> small = new ArrayList<>();

  MergedEntries(List<QueuedChange> entries) {
    this.entries = entries;
    this.partOfEntry = new Part[entries.size()];
    Map<Long, Part> laterWrites = new HashMap<>();
    for (int i = entries.size() - 1; i >= 0; i--) {
      partOfEntry[i] = addBefore(entries.get(i), laterWrites);
    }
    for (Part part : parts) {
      if (!part.ranges.isEmpty()) {
        Payload merged = new Payload(List.copyOf(part.ranges.values()));
        part.payload = merged;
        small.add(merged);
      }
    }
  }

  /**
   * @param laterWrites by inode, the writes to which an earlier one may be moved
   */
  private Part addBefore(QueuedChange entry, Map<Long, Part> laterWrites) {
    boolean isMovable =
        entry.inlineBytes() > 0
            && entry.decision == null
            && entry.operations.size() == 1
            && !entry.write().getAppend();
    Part part = isMovable ? laterWrites.get(entry.write().getInode()) : null;
    if (part == null) {
      part = new Part(entry);
      parts.addFirst(part);
      entry.operations.forEach(operation -> stopMoves(operation, laterWrites));
      if (isMovable) {
        laterWrites.put(entry.write().getInode(), part);
      }
    }
    if (entry.payload != null && entry.inlineBytes() > 0) {
      part.addOlder(entry, entry.payload);
    }
    return part;
  }

  /** A write must not move past an operation that reads or changes its file's content. */
  private static void stopMoves(Operation operation, Map<Long, Part> laterWrites) {
    switch (operation.getKindCase()) {
      case WRITE -> laterWrites.remove(operation.getWrite().getInode());
      case SET_ATTRIBUTES -> laterWrites.remove(operation.getSetAttributes().getInode());
      case MAKE_NODE, UNLINK, REMOVE_DIRECTORY, RENAME, LINK, SET_XATTR, RELEASE -> {}
      default -> laterWrites.clear();
    }
  }

  List<QueuedChange> entries() {
    return entries;
  }

  /** The payloads that are sent inline unless they are given a shared extent. */
  List<Payload> smallPayloads() {
    return small;
  }

  long inlineBytes() {
    return small.stream().mapToLong(Payload::inlineBytes).sum();
  }

  /** The command's operations, without those of cancelled entries. */
  List<Operation> operations() {
    List<Operation> operations = new ArrayList<>();
    for (Part part : parts) {
      part.index = part.entry.isCancelled() ? -1 : operations.size();
      if (part.index >= 0) {
        operations.addAll(part.entry.operationsWith(part.payload, part.minimumSize));
      }
    }
    return operations;
  }

  /** The earliest of the extents that the last {@link #operations} name; 0 if there is none. */
  long uploadBeganMillis() {
    long began = Long.MAX_VALUE;
    for (Part part : parts) {
      if (part.index >= 0 && part.payload != null) {
        began = Math.min(began, part.payload.uploadBeganMillis());
      }
    }
    return began == Long.MAX_VALUE ? 0 : began;
  }

  /** Reports the results of the last {@link #operations}. Merged writes get the same one. */
  void committed(List<OperationResult> results) {
    for (int i = 0; i < entries.size(); i++) {
      if (partOfEntry[i].index >= 0) {
        entries.get(i).committed(results.get(partOfEntry[i].index));
      }
    }
  }
}
