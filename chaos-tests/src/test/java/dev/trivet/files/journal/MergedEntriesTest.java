package dev.trivet.files.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares a merged command with the same entries as a replay applies them, on the real state
 * machine.
 */
final class MergedEntriesTest {
  private static final int SEEDS = Integer.getInteger("trivet.programs", 300);
  private static final long FILE = ModelCommands.FILE;
  private static final String VOLUME = ModelCommands.VOLUME;

  @Test
  void mergingChangesNeitherContentNorAttributes() throws IOException {
    for (long seed : Seeds.take(SEEDS)) {
      SplittableRandom random = new SplittableRandom(seed);
      List<QueuedChange> entries =
          IntStream.rangeClosed(1, random.nextInt(1, 24))
              .mapToObj(time -> randomEntry(random, time))
              .toList();
      LogState start = LogState.initial().accept(ModelCommands.createFile("other"));

      LogState merged = start.accept(ModelCommands.mutate(new MergedEntries(entries).operations()));
      List<Operation> unmerged = new ArrayList<>();
      for (QueuedChange entry : entries) {
        unmerged.addAll(JournalOperations.parseFrom(entry.encode()).getOperationsList());
      }
      LogState replayed = start.accept(ModelCommands.mutate(unmerged));

      for (long inode : List.of(FILE, FILE + 1)) {
        assertThat(merged.content(VOLUME, inode))
            .as("seed %d", seed)
            .isEqualTo(replayed.content(VOLUME, inode));
        assertThat(merged.attributes(VOLUME, inode))
            .as("seed %d", seed)
            .isEqualTo(replayed.attributes(VOLUME, inode));
      }
    }
  }

  @Test
  void aRewrittenPageIsSentOnceAndEachEntryGetsTheResult() {
    List<OperationResult> reported = new ArrayList<>();
    Operation write = Operation.newBuilder().setWrite(Write.newBuilder().setInode(FILE)).build();
    Payload page = new Payload(List.of(new FileRange(0, ByteBuffer.allocate(8192))));
    MergedEntries merged =
        new MergedEntries(
            Stream.generate(() ->
                    new QueuedChange(
                        List.of(write), page, (_, result) -> reported.add(result), null))
                .limit(3)
                .toList());
    OperationResult stored =
        OperationResult.newBuilder().setAttributes(Attributes.newBuilder().setInode(FILE)).build();

    assertThat(merged.operations()).hasSize(1);
    merged.committed(List.of(stored));

    assertThat(merged.inlineBytes()).isEqualTo(8192);
    assertThat(reported).containsExactly(stored, stored, stored);
  }

  private static QueuedChange randomEntry(SplittableRandom random, int time) {
    long inode = FILE + random.nextInt(2);
    Operation.Builder operation = Operation.newBuilder().setTimeNanos(time);
    switch (random.nextInt(16)) {
      case 0 ->
          operation.getSetAttributesBuilder().setInode(inode).setSizeBytes(random.nextInt(64));
      case 1 -> operation.getSetAttributesBuilder().setInode(inode).setModifyTimeNanos(1_000);
      case 2 ->
          operation
              .getPunchHoleBuilder()
              .setInode(inode)
              .setOffset(random.nextInt(48))
              .setLength(16);
      case 3 ->
          operation
              .getCopyRangeBuilder()
              .setSourceInode(inode)
              .setTargetInode(inode == FILE ? FILE + 1 : FILE)
              .setLength(32);
      case 4 ->
          operation
              .getLinkBuilder()
              .setInode(inode)
              .setParent(1)
              .setName(ByteString.copyFromUtf8("link" + time));
      case 5 -> operation.getWriteBuilder().setInode(inode).setAppend(true);
      case 6 ->
          operation.getWriteBuilder().setInode(inode).setMinimumSizeBytes(random.nextInt(200));
      default -> operation.getWriteBuilder().setInode(inode);
    }
    return new QueuedChange(
        List.of(operation.build()),
        operation.hasWrite() ? randomPayload(random) : null,
        QueuedChange.Listener.NONE,
        null);
  }

  private static Payload randomPayload(SplittableRandom random) {
    List<FileRange> ranges = new ArrayList<>();
    long end = 0;
    for (int count = random.nextInt(1, 4); count > 0; count--) {
      byte[] bytes = new byte[random.nextInt(3, 20)];
      random.nextBytes(bytes);
      ranges.add(
          new FileRange(
              end + random.nextInt(16), ByteBuffer.wrap(bytes).position(random.nextInt(3))));
      end = ranges.getLast().end();
    }
    return new Payload(ranges);
  }
}
