package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import dev.trivet.ratis.StorageHooks;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.NullMarked;

/**
 * Lets the node wrap the file of the open segment. Ratis has no hook after an fsync of the log, and
 * queries the file's size before each entry.
 */
@NullMarked
final class SegmentFiles {
  private static final ScopedValue<StorageHooks> HOOKS = ScopedValue.newInstance();

  private SegmentFiles() {}

  @Replaces("SegmentedRaftLogWorker#allocateSegmentedRaftLogOutputStream")
  static void openWithHooks(SegmentedRaftLogWorker worker, File file, boolean isAppending)
      throws IOException {
    var _ =
        ScopedValue.where(HOOKS, StorageHooks.of(LogQueue.server(worker).getStateMachine()))
            .call(() -> {
              open(worker, file, isAppending);
              return file;
            });
  }

  @ReplacesCall(in = "BufferedWriteChannel#open", of = "newFileChannel")
  static FileChannel wrap(File file, OpenOption[] options) throws IOException {
    FileChannel channel = FileUtils.newFileChannel(file, options);
    return HOOKS.isBound() ? HOOKS.get().openSegment(channel) : channel;
  }

  @Accesses("SegmentedRaftLogWorker#allocateSegmentedRaftLogOutputStream")
  private static native void open(SegmentedRaftLogWorker worker, File file, boolean isAppending)
      throws IOException;
}
