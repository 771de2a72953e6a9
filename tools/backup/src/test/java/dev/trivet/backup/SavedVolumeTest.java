package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SavedVolumeTest {
  private static final long INODE = 2;

  @Test
  void slicesThatANodeHasYetToRemoveAreNotPartOfTheFile() {
    RowChunk.Builder rows = RowChunk.newBuilder();
    SnapshotRows.Builder slices = rows.addTablesBuilder().setTable("slice");
    for (long offset = 0; offset < 40; offset += 10) {
      slices
          .addRowsBuilder()
          .setKey(DiskMap.bytes(INODE).concat(DiskMap.bytes(offset)))
          .setValue(Slice.newBuilder().setOffset(offset).setLength(10).build().toByteString());
    }
    MetadataFile.Builder chunk =
        MetadataFile.newBuilder().setHash(ByteString.copyFrom(new byte[32]));
    List<SectionIndex> parts = List.of(SectionIndex.newBuilder().addChunks(chunk).build());
    InodeRecord punched =
        InodeRecord.newBuilder()
            .setAttributes(Attributes.newBuilder().setInode(INODE).setMode(Modes.REGULAR))
            .addAllDiscardedRanges(List.of(10L, 30L))
            .build();

    try (ChunkReader chunks = new ChunkReader(_ -> rows.build().toByteArray());
        SavedVolume volume = new SavedVolume(Section.getDefaultInstance(), parts, chunks)) {
      assertThat(
              volume.slices(new SavedFile(null, ByteString.EMPTY, punched)).map(Slice::getOffset))
          .containsExactly(0L, 30L);
    }
  }
}
