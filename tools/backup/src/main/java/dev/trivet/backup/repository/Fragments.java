package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;
import dev.trivet.proto.repository.Recipe;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a payload into fragments that are named by their content, and puts it together again. The
 * data of a small file is the same fragment in a chunk of rows and in every extent that the cleaner
 * moves it to. Where the cuts are affects only how much is shared, never the result.
 */
final class Fragments {
  private static final int ID_BYTES = 16;

  /** A fragment, and where its bytes belong in the payload; -1 for the rest. */
  record Placed(StoredFile file, int offset) {}

  /** Passes each fragment's bytes to the receiver, in any order. */
  interface Source {
    void read(List<Placed> fragments, BiConsumer<Placed, byte[]> receiver);
  }

  private Fragments() {}

  /** The id of a fragment with this content. */
  static ByteString idOf(Envelope envelope, byte[] content) {
    return envelope.hash(content).substring(0, ID_BYTES);
  }

  /**
   * Returns null, and stores nothing, if the cuts leave no fragment that is large enough.
   *
   * @param cuts ascending offsets within the payload, or at its ends
   * @param store stores a fragment unless the repository has it, and returns its id
   */
  static @Nullable Recipe split(
      StoredFile file, byte[] payload, int[] cuts, Function<byte[], ByteString> store) {
    Recipe.Builder recipe = Recipe.newBuilder();
    ByteArrayOutputStream rest = new ByteArrayOutputStream();
    int taken = 0;
    int from = 0;
    for (int i = 0; i <= cuts.length; i++) {
      int to = i < cuts.length ? Math.clamp(cuts[i], from, payload.length) : payload.length;
      if (to - from >= ContentWriter.MIN_FRAGMENT_BYTES) {
        rest.write(payload, taken, from - taken);
        recipe
            .addFragmentsBuilder()
            .setId(store.apply(Arrays.copyOfRange(payload, from, to)))
            .setSizeBytes(to - from)
            .setRestBytes(from - taken);
        taken = to;
      }
      from = to;
    }
    if (taken == 0) {
      return null;
    }
    rest.write(payload, taken, payload.length - taken);
    if (rest.size() > 0) {
      recipe.getRestBuilder().setId(store.apply(rest.toByteArray())).setSizeBytes(rest.size());
    }
    return recipe.setKey(StoredFile.keyOf(file.name())).setCrc32C(checksum(payload)).build();
  }

  /** The size of the payload. */
  static long sizeOf(Recipe recipe) {
    return recipe.getRest().getSizeBytes()
        + recipe.getFragmentsList().stream().mapToLong(Recipe.Fragment::getSizeBytes).sum();
  }

  /** Everything that must be stored for a recipe. */
  static List<Placed> of(Recipe recipe) {
    List<Placed> placed = new ArrayList<>();
    int offset = 0;
    for (Recipe.Fragment fragment : recipe.getFragmentsList()) {
      offset += fragment.getRestBytes();
      placed.add(new Placed(fileOf(fragment), offset));
      offset += fragment.getSizeBytes();
    }
    if (recipe.hasRest()) {
      placed.add(new Placed(fileOf(recipe.getRest()), -1));
    }
    return placed;
  }

  /** No payload that is cut is larger than a piece. */
  static StoredFile fileOf(ByteString id, int sizeBytes) {
    return new StoredFile(StoredFile.pieceName(id, 0), sizeBytes);
  }

  private static StoredFile fileOf(Recipe.Fragment fragment) {
    return fileOf(fragment.getId(), fragment.getSizeBytes());
  }

  /**
   * Throws REPOSITORY_DAMAGED unless the result has the recipe's checksum.
   *
   * @param recipe of the file's size
   */
  static byte[] join(StoredFile file, Recipe recipe, Source source) {
    byte[] payload = new byte[(int) file.sizeBytes()];
    fill(file, recipe, source, payload);
    if (checksum(payload) != recipe.getCrc32C()) {
      throw Envelope.damaged(file.name(), "fails the checksum of its recipe");
    }
    return payload;
  }

  /** Copies each fragment that the source delivers to its place in the payload. */
  static void fill(StoredFile file, Recipe recipe, Source source, byte[] payload) {
    try {
      source.read(
          of(recipe),
          (placed, bytes) -> {
            if (placed.offset() < 0) {
              spread(bytes, recipe, payload);
            } else {
              System.arraycopy(bytes, 0, payload, placed.offset(), bytes.length);
            }
          });
    } catch (ArrayIndexOutOfBoundsException _) {
      throw Envelope.damaged(file.name(), "has a malformed recipe");
    }
  }

  /** The bytes of the payload that one of a recipe's fragments supplies. */
  static List<ByteRanges.Range> rangesOf(Placed fragment, Recipe recipe) {
    if (fragment.offset() >= 0) {
      return List.of(
          new ByteRanges.Range(fragment.offset(), fragment.offset() + fragment.file().sizeBytes()));
    }
    List<ByteRanges.Range> others =
        of(recipe).stream()
            .filter(each -> each.offset() >= 0)
            .flatMap(each -> rangesOf(each, recipe).stream())
            .toList();
    return ByteRanges.upTo(sizeOf(recipe)).without(ByteRanges.of(others)).ranges();
  }

  private static void spread(byte[] rest, Recipe recipe, byte[] payload) {
    int used = 0;
    int offset = 0;
    for (Recipe.Fragment fragment : recipe.getFragmentsList()) {
      System.arraycopy(rest, used, payload, offset, fragment.getRestBytes());
      used += fragment.getRestBytes();
      offset += fragment.getRestBytes() + fragment.getSizeBytes();
    }
    System.arraycopy(rest, used, payload, offset, rest.length - used);
  }

  private static int checksum(byte[] payload) {
    CRC32C crc = new CRC32C();
    crc.update(payload);
    return (int) crc.getValue();
  }
}
