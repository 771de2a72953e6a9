package dev.trivet.backup.repository;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.backup.format.Salvaged;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.repository.Recipe;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Puts content that failed to be read together from its mirror and its intact fragments. The mirror
 * of a chunk has zeros in place of the fragments that hold the data of files and blobs.
 */
final class FragmentReassembler {
  private final Repository repository;
  private final StoredFile file;
  private final TrivetException damage;
  private final byte @Nullable [] mirrored;

  FragmentReassembler(Repository repository, StoredFile file, TrivetException damage) {
    this.repository = repository;
    this.file = file;
    this.damage = damage;
    byte[] payload =
        file.isMetadata()
            ? repository
                .mirror()
                .readOrNull(
                    Mirror.of(file.name()), frame -> repository.envelope().open(file.name(), frame))
            : null;
    this.mirrored = payload != null && payload.length == file.sizeBytes() ? payload : null;
  }

  /**
   * @param source leaves out the damaged fragments
   */
  Salvaged assemble(List<Recipe> recipes, Fragments.Source source) {
    if (mirrored != null && matchesHash(mirrored)) {
      return recovered(mirrored);
    }
    Salvaged best = partial(new byte[(int) file.sizeBytes()], ByteRanges.upTo(file.sizeBytes()));
    for (Recipe recipe : recipes) {
      byte[] payload = mirrored == null ? new byte[(int) file.sizeBytes()] : mirrored.clone();
      ByteRanges lost = fill(payload, recipe, source);
      if (mirrored != null && matchesHash(payload)) {
        return recovered(payload);
      }
      // If no fragment is to blame, any byte may be wrong.
      if (lost.count() > 0 && lost.length() < best.lost().length()) {
        best = partial(payload, lost);
      }
    }
    return best;
  }

  /** Returns the bytes that neither a fragment nor the mirror has supplied. */
  private ByteRanges fill(byte[] payload, Recipe recipe, Fragments.Source source) {
    Set<Fragments.Placed> missing = new HashSet<>(Fragments.of(recipe));
    try {
      Fragments.fill(
          file,
          recipe,
          (fragments, receiver) ->
              source.read(fragments, receiver.andThen((fragment, _) -> missing.remove(fragment))),
          payload);
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      return ByteRanges.upTo(payload.length);
    }
    List<ByteRanges.Range> lost = new ArrayList<>();
    for (Fragments.Placed fragment : missing) {
      if (mirrored == null || isBlank(payload, fragment)) {
        lost.addAll(Fragments.rangesOf(fragment, recipe));
      }
    }
    return ByteRanges.of(lost);
  }

  private static boolean isBlank(byte[] payload, Fragments.Placed fragment) {
    return fragment.offset() >= 0
        && IntStream.range(0, (int) fragment.file().sizeBytes())
            .allMatch(at -> payload[fragment.offset() + at] == 0);
  }

  private boolean matchesHash(byte[] payload) {
    return StoredFile.of(repository.describe(payload)).equals(file);
  }

  private Salvaged recovered(byte[] payload) {
    repository.mirror().noteUse(file.name(), damage);
    return new Salvaged(UnsafeByteOperations.unsafeWrap(payload), ByteRanges.NONE, "");
  }

  private Salvaged partial(byte[] payload, ByteRanges lost) {
    return new Salvaged(
        UnsafeByteOperations.unsafeWrap(payload), lost, String.valueOf(damage.getMessage()));
  }
}
