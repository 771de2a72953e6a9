package dev.trivet.mount.kernel;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A {@code fuse_entry_out} in a response that is about to be sent. */
public interface SentEntry {
  long inode();

  /** The inode's change time, since the epoch. */
  long changeSeconds();

  void setAttributeSeconds(int seconds);

  /** The existing files in the response to a LOOKUP or READDIRPLUS. */
  static List<SentEntry> allIn(Request request) {
    record At(ByteBuffer reply, int start) implements SentEntry {
      private static final int ATTRIBUTE_SECONDS_OFFSET = 24;
      private static final int CHANGE_SECONDS_OFFSET = 80;
      private static final int NAME_LENGTH_OFFSET = 144;

      @Override
      public long inode() {
        return reply.getLong(start);
      }

      @Override
      public long changeSeconds() {
        return reply.getLong(start + CHANGE_SECONDS_OFFSET);
      }

      @Override
      public void setAttributeSeconds(int seconds) {
        reply.putLong(start + ATTRIBUTE_SECONDS_OFFSET, seconds);
      }

      // In a listing, a name follows each entry.
      int next() {
        return start + FuseReplies.nameBytes(reply.getInt(start + NAME_LENGTH_OFFSET), true);
      }
    }

    ByteBuffer reply = request.filledReply();
    List<SentEntry> entries = new ArrayList<>();
    for (int start = 0; start < reply.position(); ) {
      At entry = new At(reply, start);
      if (entry.inode() > 0) {
        entries.add(entry);
      }
      start = request.opcode() == Opcode.READDIRPLUS ? entry.next() : reply.position();
    }
    return entries;
  }
}
