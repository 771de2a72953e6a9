package dev.trivet.files.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ChangingListingTest {
  private final Names directory = new Names();

  private static final class Names implements Listing.Source {
    final NavigableSet<String> all = new TreeSet<>();
    long additions;
    int reads;

    void add(String name) {
      all.add(name);
      additions++;
    }

    @Override
    public NamePage list(ByteString after) {
      reads++;
      List<DirectoryName> page = new ArrayList<>();
      for (String name : all.tailSet(after.toStringUtf8(), false)) {
        if (page.size() == Loader.PAGE_NAMES) {
          return new NamePage(page, false);
        }
        page.add(new DirectoryName(ByteString.copyFromUtf8(name), 2, 0));
      }
      return new NamePage(page, true);
    }

    @Override
    public long additions() {
      return additions;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 256, 1000, 20_000})
  void aLoopThatRenamesEachNameVisitsEachOnce(int count) {
    List<String> names = fill(count);

    List<String> visited =
        visit(name -> {
          directory.all.remove(name);
          directory.add(name + ".done");
        });

    assertThat(visited).isEqualTo(names);
  }

  @ParameterizedTest
  @ValueSource(strings = {"f009", "g", "z"})
  void aListingEndsAlthoughEachVisitAddsNamesAhead(String prefix) {
    List<String> names = fill(20_000);
    directory.add("y");

    List<String> visited =
        visit(name -> {
          for (int i = 0; i < 3; i++) {
            directory.add(prefix + "_" + (1_000_000 + directory.additions));
          }
        });

    assertThat(Set.copyOf(visited).containsAll(names)).isTrue();
    assertThat(visited.size()).isBetween(names.size(), names.size() + 500);
  }

  @Test
  void eachNameThatStaysIsListedOnceAmongRandomChanges() {
    Set<String> staying = new TreeSet<>(fill(20_000));
    Random random = new Random(1);

    List<String> visited =
        visit(name -> {
          // Rare additions keep the scout near the position.
          if (random.nextInt(200) == 0) {
            directory.add("f%06d+".formatted(random.nextInt(20_000)));
          }
          String removed = "f%06d".formatted(random.nextInt(100_000));
          directory.all.remove(removed);
          staying.remove(removed);
        });

    assertThat(visited).isEqualTo(List.copyOf(new TreeSet<>(visited)));
    assertThat(Set.copyOf(visited).containsAll(staying)).isTrue();
  }

  @Test
  void aDirectoryThatOnlyLosesNamesIsNotReadAhead() {
    var _ = fill(10 * Loader.PAGE_NAMES);

    Listing.Batch first = new Listing(ByteString.EMPTY).next(directory);
    directory.all.pollFirst();

    assertThat(first.rest().next(directory).names()).hasSize(Loader.PAGE_NAMES);

    assertThat(directory.reads).isEqualTo(5);
  }

  private List<String> fill(int count) {
    for (int i = 0; i < count; i++) {
      directory.add("f%06d".formatted(i));
    }
    return List.copyOf(directory.all);
  }

  private List<String> visit(Consumer<String> change) {
    int limit = 2 * directory.all.size();
    List<String> visited = new ArrayList<>();
    Listing.Batch batch = new Listing(ByteString.EMPTY).next(directory);
    while (!batch.names().isEmpty()) {
      Listing rest = batch.rest();
      for (DirectoryName each : batch.names()) {
        visited.add(each.name().toStringUtf8());
        change.accept(visited.getLast());
        rest = rest.keepAhead(directory);
      }
      var abandoned = rest.next(directory);
      batch = rest.next(directory);
      assertThat(batch.names()).isEqualTo(abandoned.names());
      assertThat(visited.size()).as("visits").isLessThanOrEqualTo(limit);
    }
    return visited;
  }
}
