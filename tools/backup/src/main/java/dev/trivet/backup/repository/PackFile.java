package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.repository.ListedPack;
import dev.trivet.proto.repository.PackContents;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a pack: the length of its table's frame, that frame, and one frame for each extent.
 * An extent's frame does not depend on its pack, so it is read alone and is moved unchanged.
 */
final class PackFile {
  static final String DIRECTORY = "packs";
  static final int MAX_EXTENTS = 4096;

  /** Of the extents' frames. */
  static final int MAX_BYTES = 4 << 20;

  private static final int MAX_TABLE_BYTES = 32 * MAX_EXTENTS;

  /** An extent on its way into a pack. */
  record Frame(ByteString extentId, ByteString bytes) {}

  /** An extent in a pack. */
  record Member(ByteString extentId, Copy copy) {
    String name() {
      return StoredFile.pieceName(extentId, 0);
    }
  }

  private PackFile() {}

  static String name(ByteString id) {
    return StoredFile.name(DIRECTORY, id);
  }

  static List<Member> members(ListedPack pack) {
    List<Member> members = new ArrayList<>();
    int offset = pack.getFirstOffset();
    for (PackContents.Entry entry : pack.getContents().getEntriesList()) {
      members.add(
          new Member(
              entry.getExtentId(), new Copy(pack.getId(), offset, 0, entry.getFrameBytes())));
      offset += entry.getFrameBytes();
    }
    return members;
  }

  static ListedPack write(Repository repository, ByteString id, List<Frame> frames) {
    if (frames.size() > MAX_EXTENTS) {
      throw new IllegalArgumentException(frames.size() + " extents do not fit into a pack");
    }
    PackContents.Builder contents = PackContents.newBuilder();
    frames.forEach(frame ->
        contents
            .addEntriesBuilder()
            .setExtentId(frame.extentId())
            .setFrameBytes(frame.bytes().size()));
    byte[] table = repository.envelope().seal(name(id), contents.build().toByteArray());
    int firstOffset = Integer.BYTES + table.length;
    ByteBuffer file =
        ByteBuffer.allocate(
            firstOffset + frames.stream().mapToInt(frame -> frame.bytes().size()).sum());
    file.putInt(table.length).put(table);
    frames.forEach(frame -> frame.bytes().copyTo(file));
    repository.put(name(id), file.array());
    return ListedPack.newBuilder()
        .setId(id)
        .setFirstOffset(firstOffset)
        .setContents(contents)
        .build();
  }

  /** Null if the pack is gone. Throws REPOSITORY_DAMAGED if its table is damaged. */
  static @Nullable ListedPack readTable(Repository repository, ByteString id) {
    String name = name(id);
    byte[] start = repository.get(name, 0, MAX_TABLE_BYTES);
    if (start == null) {
      return null;
    }
    int length = start.length < Integer.BYTES ? -1 : ByteBuffer.wrap(start).getInt();
    if (length < 0 || length > start.length - Integer.BYTES) {
      throw Envelope.damaged(name, "is truncated or not a pack");
    }
    int firstOffset = Integer.BYTES + length;
    byte[] table =
        repository.envelope().open(name, Arrays.copyOfRange(start, Integer.BYTES, firstOffset));
    return ListedPack.newBuilder()
        .setId(id)
        .setFirstOffset(firstOffset)
        .setContents(Repository.parse(PackContents.parser(), name, table))
        .build();
  }

  /** The frames of those members that are intact, read with one request. */
  static List<Frame> readIntact(Repository repository, ByteString id, List<Member> members) {
    List<Frame> frames = new ArrayList<>();
    byte[] file =
        members.isEmpty() ? null : repository.get(name(id), 0, members.getLast().copy().end());
    for (Member member : members) {
      if (file != null && member.copy().end() <= file.length) {
        byte[] frame = Arrays.copyOfRange(file, member.copy().offset(), member.copy().end());
        if (Envelope.damageOf(() -> repository.envelope().open(member.name(), frame)) == null) {
          frames.add(new Frame(member.extentId(), UnsafeByteOperations.unsafeWrap(frame)));
        }
      }
    }
    return frames;
  }
}
