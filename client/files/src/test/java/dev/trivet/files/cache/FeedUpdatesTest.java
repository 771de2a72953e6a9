package dev.trivet.files.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.VolumeChange;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The cache of a shared volume, when changes overtake its responses. */
@Timeout(value = 1, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class FeedUpdatesTest {
  private static final long DIRECTORY = 1;
  private static final long FILE = 2;
  private static final ByteString OLD = ByteString.copyFromUtf8("old");
  private static final ByteString NEW = ByteString.copyFromUtf8("new");

  private final MetadataCache cache =
      new MetadataCache(this::read, () -> 0, _ -> {}, _ -> new IllegalStateException(), 1 << 20);

  /** One is applied between each read and its response. */
  private final Queue<VolumeChange.Builder> overtaking = new ArrayDeque<>();

  private ByteString storedName = OLD;
  private long position;
  private int reads;

  @AfterEach
  void close() {
    cache.close();
  }

  @Test
  void overtakenAttributesServeOnlyTheCallThatReadThem() {
    overtaking.add(changeOf(FILE));

    assertThat(List.of(size(), size(), size())).containsExactly(0L, 1L, 1L);
    assertThat(reads).isEqualTo(2);
  }

  @Test
  void attributesThatAnOfferOvertakesServeNoCall() {
    overtaking.add(changeOf(FILE).addOffered(FILE));

    assertThat(size()).isEqualTo(1);
  }

  @Test
  void anOvertakenListingShowsTheLaterNames() {
    cache.run(() -> cache.inode(DIRECTORY));
    VolumeChange.Builder rename = changeOf(DIRECTORY);
    rename.addNamesBuilder().setParent(DIRECTORY).setName(OLD).setPreviousInode(FILE);
    rename.addNamesBuilder().setParent(DIRECTORY).setName(NEW).setInode(FILE);
    overtaking.add(rename);

    assertThat(names()).containsExactly(NEW);
  }

  @Test
  void anOfferOfADirectoryDropsItsNames() {
    assertThat(names()).containsExactly(OLD);

    apply(changeOf(DIRECTORY).addOffered(DIRECTORY));
    storedName = NEW;

    assertThat(names()).containsExactly(NEW);
  }

  @Test
  void theMountsOwnOfferKeepsItsCache() {
    assertThat(size()).isZero();

    apply(changeOf(FILE).addOffered(FILE).setIsOwn(true));

    assertThat(size()).isZero();
  }

  private long size() {
    return cache.run(() -> cache.inode(FILE).attributes().getSizeBytes());
  }

  private List<ByteString> names() {
    return cache.names(DIRECTORY).list(ByteString.EMPTY).names().stream()
        .map(DirectoryName::name)
        .toList();
  }

  private static VolumeChange.Builder changeOf(long inode) {
    return VolumeChange.newBuilder().addInodes(inode);
  }

  private void apply(VolumeChange.Builder change) {
    cache.apply(change.setPosition(++position).build());
  }

  private ReadSharedResponse read(ReadSharedRequest.Builder request) {
    reads++;
    ReadSharedResponse.Builder response = ReadSharedResponse.newBuilder();
    response.getFeedBuilder().setPosition(position);
    if (request.hasListAfter()) {
      response.addEntriesBuilder().setName(storedName).setAttributes(stored(FILE));
    } else {
      response.setAttributes(stored(request.getInode()));
    }
    if (!overtaking.isEmpty()) {
      apply(overtaking.remove());
    }
    return response.build();
  }

  /** The size shows the position at which it was read. */
  private Attributes stored(long inode) {
    return Attributes.newBuilder()
        .setInode(inode)
        .setLinks(1)
        .setMode(inode == FILE ? Modes.REGULAR : Modes.DIRECTORY)
        .setSizeBytes(position)
        .build();
  }
}
