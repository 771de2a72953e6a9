package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.ReplacesCall;
import dev.trivet.ratis.SegmentLayout;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.OpenOption;
import org.apache.ratis.thirdparty.com.google.common.io.ByteStreams;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.NullMarked;

/** Hides a segment's sync mark from Ratis, which takes any byte after the entries for damage. */
@NullMarked
final class MarkedSegments {
  private MarkedSegments() {}

  @ReplacesCall(in = "SegmentedRaftLogReader#newInstance", of = "newInputStream")
  static InputStream open(File segment, OpenOption[] options) throws IOException {
    InputStream bytes = FileUtils.newInputStream(segment, options);
    return SegmentLayout.hasMark(segment.length())
        ? ByteStreams.limit(bytes, SegmentLayout.MARK_POSITION)
        : bytes;
  }
}
