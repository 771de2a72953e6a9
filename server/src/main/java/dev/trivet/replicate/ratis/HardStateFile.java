package dev.trivet.replicate.ratis;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Directories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Properties;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code votes}: the authoritative copy of the term and the vote. Ratis's own file has no
 * checksum, so one flipped bit could make a node vote twice in a term, and it is renamed into
 * place, so a power loss can bring back the old one.
 *
 * <p>The file has two {@link HardStateSlot slots} that are written alternately and in place. A vote
 * costs one disk write and no file system journal commit.
 *
 * <p>Invariants: a slot is on disk before its content is sent, so the newest slot has every vote
 * that was sent. The newest durable slot is not overwritten before its successor is durable. If
 * Ratis's file has a higher term, or a vote where the slot has none, it is accepted: that is
 * harmless even if it is wrong. If Ratis's file is older or unreadable, the slot replaces it.
 *
 * <p>Not thread-safe.
 */
public final class HardStateFile {
  static final String NAME = "votes";

  private static final Logger LOG = LoggerFactory.getLogger(HardStateFile.class);

  // The property names in Ratis's file.
  private static final String TERM = "term";
  private static final String VOTE = "votedFor";

  /** Syncs a written file. Tests observe it and make it fail. */
  public interface Sync {
    void force(FileChannel written) throws IOException;
  }

  private final Path file;
  private final Sync disk;

  /** The sequence number of the newest durable slot. */
  private long number;

  private HardStateFile(Path file, Sync disk, long number) {
    this.file = file;
    this.disk = disk;
    this.number = number;
  }

  /**
   * Opens or creates the file in Ratis's directory {@code current}. Its directory entry is durable
   * once the caller has synced the directory.
   *
   * @param now the content of Ratis's own file
   */
  public static HardStateFile open(Path current, RaftStorageMetadata now, Sync disk)
      throws IOException {
    Path file = current.resolve(NAME);
    if (Files.exists(file)) {
      // A killed process may have left its last write in the page cache only.
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        disk.force(channel);
      }
    } else {
      HardStateSlot.begin(file, new HardStateSlot(0, now.getTerm(), now.getVotedFor().toString()));
    }
    HardStateFile copy = new HardStateFile(file, disk, HardStateSlot.newest(file).number());
    copy.write(now);
    return copy;
  }

  /** Writes Ratis's file for a new log that starts in this term, without a vote. */
  public static void create(Path current, long term) throws IOException {
    restore(current.resolve(RaftFiles.VOTE), new HardStateSlot(0, term, ""));
  }

  /** Returns when the vote is on disk. */
  public void write(RaftStorageMetadata sent) throws IOException {
    HardStateSlot next =
        new HardStateSlot(number + 1, sent.getTerm(), sent.getVotedFor().toString());
    // Opened for each write: Ratis interrupts threads that request votes, which closes the channel.
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      next.writeTo(channel);
      disk.force(channel);
    }
    number = next.number();
  }

  /**
   * Reconciles both files before Ratis reads its own.
   *
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT if the node may have sent a different
   *     vote
   */
  public static void check(Path dataDirectory) throws IOException {
    for (Path current : RaftFiles.logs(dataDirectory)) {
      Path copy = current.resolve(NAME);
      Path file = current.resolve(RaftFiles.VOTE);
      Kept kept = read(file);
      if (!Files.exists(copy)) {
        if (kept == null && isUnborn(current)) {
          LOG.warn(
              "{} is unreadable, but this node has no log and has never voted; reinitializing it",
              file);
          restore(file, new HardStateSlot(0, 0, ""));
        }
      } else {
        HardStateSlot sent = HardStateSlot.newest(copy);
        if (kept == null || kept.isOlderThan(sent)) {
          String why = kept == null ? "cannot be read" : "is older, with " + kept;
          LOG.warn("{} {}: its copy, {}, takes its place", file, why, sent);
          restore(file, sent);
        } else if (kept.isAnotherThan(sent)) {
          throw ErrorCode.DATA_CORRUPT.exception(
              "%s has %s, but this node has sent %s: it must not continue under its old identity"
                  .formatted(file, kept, sent));
        }
      }
    }
  }

  /** Whether Ratis created the directory but wrote nothing except its term and vote file. */
  private static boolean isUnborn(Path current) throws IOException {
    try (var files = Files.list(current)) {
      List<Path> all = files.toList();
      return !all.isEmpty()
          && all.stream()
              .allMatch(each -> String.valueOf(each.getFileName()).startsWith(RaftFiles.VOTE));
    }
  }

  private record Kept(long term, String vote) {
    boolean isOlderThan(HardStateSlot sent) {
      return term < sent.term() || (term == sent.term() && vote.isEmpty() && sent.isVote());
    }

    /** Whether the votes conflict: a node votes only once per term. */
    boolean isAnotherThan(HardStateSlot sent) {
      return term == sent.term() && sent.isVote() && !vote.equals(sent.vote());
    }

    @Override
    public String toString() {
      return "term %d and vote '%s'".formatted(term, vote);
    }
  }

  /** Reads Ratis's file. Returns null if it lacks a term or a vote. */
  private static @Nullable Kept read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return null;
    }
    Properties kept = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      kept.load(in);
      String vote = kept.getProperty(VOTE);
      return vote == null ? null : new Kept(Long.parseLong(kept.getProperty(TERM, "")), vote);
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  /** Writes the file as Ratis does. */
  private static void restore(Path file, HardStateSlot sent) throws IOException {
    Properties content = new Properties();
    content.setProperty(TERM, Long.toString(sent.term()));
    content.setProperty(VOTE, sent.vote());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    content.store(bytes, null);
    Path draft = file.resolveSibling(RaftFiles.VOTE + ".new");
    Directories.replaceFile(file, draft, ByteBuffer.wrap(bytes.toByteArray()));
    Directories.sync(file.toAbsolutePath().resolveSibling("."));
  }
}
