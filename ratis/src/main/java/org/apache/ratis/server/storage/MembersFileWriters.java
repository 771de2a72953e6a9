package org.apache.ratis.server.storage;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Leaves the file of the members to the node.
 *
 * <p>Ratis writes it without syncing its directory, and replaces it with older configurations when
 * it replays the log. It also stores the initial members, which the node keeps itself.
 */
@NullMarked
final class MembersFileWriters {
  private MembersFileWriters() {}

  @Replaces("RaftStorageImpl#writeRaftConfiguration")
  static void skipApplied(RaftStorageImpl storage, LogEntryProto configuration) {}

  @Replaces("RaftStorageImpl#writeBootstrapConfiguration")
  static void skipInitial(RaftStorageImpl storage, RaftConfiguration configuration) {}

  /** The node checks that its log has the members if the file is damaged. */
  @Replaces("RaftStorageImpl#readRaftConfiguration")
  static @Nullable RaftConfiguration readIfIntact(RaftStorageImpl storage) throws IOException {
    try {
      return read(storage);
    } catch (InvalidProtocolBufferException | IllegalStateException _) {
      return null;
    }
  }

  @Accesses("RaftStorageImpl#readRaftConfiguration")
  private static native @Nullable RaftConfiguration read(RaftStorageImpl storage)
      throws IOException;
}
