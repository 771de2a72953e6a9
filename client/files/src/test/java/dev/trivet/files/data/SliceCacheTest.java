package dev.trivet.files.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.frames.ExtentSlice;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SliceCacheTest {
  private static final SliceCache.FileId FILE = new SliceCache.FileId(1, 2);
  private static final int BUDGET = 100_000;

  private final SliceCache cache = new SliceCache(BUDGET);

  @Test
  void ownWritesKeepEveryByteMappedWithoutAnotherLoad() {
    long base = SliceWindow.BYTES - 200;
    long[] expected = new long[400];
    load(FILE, 0, () -> {});
    load(FILE, SliceWindow.BYTES, () -> {});
    SplittableRandom random = new SplittableRandom(1);
    for (int extent = 2; extent < 500; extent++) {
      int from = extent == 2 ? 0 : random.nextInt(360);
      int length = extent == 2 ? 400 : random.nextInt(41);
      cache.written(FILE, slice(base + from, length, extent), 10);
      for (int i = 0; i < length; i++) {
        expected[from + i] = 1000L * extent + i;
      }
      long[] found =
          Stream.concat(cached(FILE, base, 200).stream(), cached(FILE, base + 200, 200).stream())
              .flatMapToLong(each ->
                  LongStream.range(0, each.length())
                      .map(i -> 1000 * each.idLow() + each.extentOffset() + i))
              .toArray();
      assertThat(found).isEqualTo(expected);
    }
  }

  @Test
  void aWriteThatIsInlineUncertainOrPossiblyOlderThanTheWindowLeavesAGap() {
    load(FILE, 0, () -> {});
    cache.written(
        FILE, slice(100, 1, 2).toBuilder().setInline(ByteString.copyFromUtf8("x")).build(), 10);
    cache.written(FILE, slice(200, 1, 3), 0);
    cache.written(FILE, slice(300, 1, 4), 9);

    for (int offset : List.of(100, 200, 300)) {
      assertThat(cached(FILE, offset - 1, 3)).isEmpty();
      assertThat(cached(FILE, offset + 1, 99))
          .containsExactly(new ExtentSlice(offset + 1, 99, 0, 1, offset + 1));
    }
  }

  @Test
  void aLoadThatRacesWithAChangeIsDiscarded() {
    for (Runnable change :
        List.<Runnable>of(
            () -> cache.forget(FILE, 5, 6),
            () -> cache.forgetMount(FILE.mount()),
            () -> cache.written(FILE, slice(5, 1, 2), 10))) {
      load(FILE, 0, change);
      assertThat(cached(FILE, 0, 10)).isEmpty();
    }
  }

  @Test
  void allMountsShareTheBudgetAndTheMostRecentlyReadWindowStays() {
    load(FILE, 0, () -> {});
    for (int mount = 2; mount < 1000; mount++) {
      load(new SliceCache.FileId(mount, 2), 0, () -> {});
      assertThat(cached(FILE, 0, 1)).isNotEmpty();
    }
    assertThat(cache.bytes()).isLessThanOrEqualTo(BUDGET);
    assertThat(cached(new SliceCache.FileId(2, 2), 0, 1)).isEmpty();

    LongStream.range(0, 1000).forEach(cache::forgetMount);
    assertThat(cache.bytes()).isZero();
  }

  /** Misses until the window is loaded, as one slice of extent 1 at index 10. */
  private void load(SliceCache.FileId file, long start, Runnable meanwhile) {
    AtomicBoolean isLoaded = new AtomicBoolean();
    for (int i = 0; i < 100 && !isLoaded.get(); i++) {
      var _ =
          cache.find(
              file,
              start,
              start + 1,
              (_, _) -> {
                isLoaded.set(true);
                meanwhile.run();
                return new SliceCache.Loaded(
                    List.of(ExtentSlice.of(slice(start, SliceWindow.BYTES, 1))), 10);
              });
    }
    assertThat(isLoaded).isTrue();
  }

  private List<ExtentSlice> cached(SliceCache.FileId file, long offset, int length) {
    return cache.find(file, offset, offset + length, (_, _) -> null);
  }

  private static Slice slice(long offset, int length, long extent) {
    ByteString id = ByteString.copyFrom(ByteBuffer.allocate(16).putLong(8, extent));
    return Slice.newBuilder()
        .setOffset(offset)
        .setLength(length)
        .setExtent(ExtentRange.newBuilder().setExtentId(id))
        .build();
  }
}
