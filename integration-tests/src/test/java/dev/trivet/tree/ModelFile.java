package dev.trivet.tree;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Random;

/**
 * A tree in memory.
 *
 * @param content with zeros for the holes, which are whole blocks of 4 KiB
 */
record ModelFile(
    ByteString name,
    Attributes attributes,
    List<Xattr> xattrs,
    ByteString content,
    List<Range> data,
    List<ModelFile> children)
    implements TreeFile {
  private static final int BLOCK_BYTES = 4096;
  private static final List<String> ODD_NAMES =
      List.of(
          " ", "-r", "a\nb", "caf\u00c3\u00a9", "caf\u00e9", "%41?*", "...", "\\", "n".repeat(250));
  private static final List<Integer> SIZES =
      List.of(0, 1, 511, 4096, 20_000, 65_536, 65_537, 300_000, 2_200_000);

  @Override
  public ByteString read(long offset, int length) {
    return content.substring((int) offset, (int) offset + length);
  }

  @Override
  public Listing list() {
    Iterator<ModelFile> left = children.iterator();
    return () -> left.hasNext() ? left.next() : null;
  }

  private ModelFile named(String other) {
    return new ModelFile(TreeEntry.bytes(other), attributes, xattrs, content, data, children);
  }

  /** Directories of twenty files, each of 4 KiB that depend on its number. */
  static ModelFile uniform(int directories) {
    List<ModelFile> all = new ArrayList<>();
    for (int directory = 0; directory < directories; directory++) {
      List<ModelFile> files = new ArrayList<>();
      for (int file = 0; file < 20; file++) {
        byte[] bytes = new byte[BLOCK_BYTES];
        new Random(20L * directory + file).nextBytes(bytes);
        files.add(plain("f" + file, Modes.REGULAR | 0644, ByteString.copyFrom(bytes), List.of()));
      }
      all.add(plain("d" + directory, Modes.DIRECTORY | 0755, ByteString.EMPTY, files));
    }
    return plain("", Modes.DIRECTORY | 0755, ByteString.EMPTY, all);
  }

  static ModelFile plain(String name, int mode, ByteString content, List<ModelFile> children) {
    return new ModelFile(
        TreeEntry.bytes(name),
        Attributes.newBuilder().setMode(mode).setSizeBytes(content.size()).build(),
        List.of(),
        content,
        content.isEmpty() ? List.of() : List.of(new Range(0, content.size())),
        children);
  }

  /** A tree with every type of file, hard links, holes, extended attributes and odd names. */
  static ModelFile random(long seed) {
    return new Generator(new Random(seed), new ArrayList<>()).directory(0);
  }

  /**
   * Makes the files of one tree.
   *
   * @param linked those that may get further names
   */
  private record Generator(Random random, List<ModelFile> linked) {
    ModelFile directory(int depth) {
      List<ModelFile> children = new ArrayList<>();
      // The root has several pages.
      for (int i = depth == 0 ? 270 : random.nextInt(6); i > 0; i--) {
        String name = (random.nextInt(4) == 0 ? pick(ODD_NAMES) : "f") + i;
        children.add(child(depth + 1).named(name));
      }
      return make(attributes(Modes.DIRECTORY | 0700), ByteString.EMPTY, List.of(), children);
    }

    private ModelFile child(int depth) {
      int kind = random.nextInt(20);
      if (kind < 3 && depth < 5) {
        return directory(depth);
      }
      if (kind < 5 && !linked.isEmpty()) {
        return pick(linked);
      }
      if (kind < 7) {
        Attributes.Builder link = attributes(Modes.SYMBOLIC_LINK | 0777);
        link.setMode(Modes.SYMBOLIC_LINK | 0777)
            .setSymlinkTarget(TreeEntry.bytes(pick(List.of("..", "../f1/", "/no/\u00e9", "f2"))));
        return make(link, ByteString.EMPTY, List.of(), List.of());
      }
      if (kind < 8) {
        int type = pick(List.of(Modes.FIFO, Modes.SOCKET, Modes.CHARACTER_DEVICE));
        Attributes.Builder special =
            attributes(type).setDevice(type == Modes.CHARACTER_DEVICE ? 0x12345 : 0);
        return make(special, ByteString.EMPTY, List.of(), List.of());
      }
      return regular();
    }

    private ModelFile regular() {
      byte[] bytes = new byte[random.nextInt(5) == 0 ? pick(SIZES) : random.nextInt(3000)];
      random.nextBytes(bytes);
      int holeBlocks = random.nextBoolean() ? 0 : 1 + random.nextInt(40);
      List<Range> data = new ArrayList<>();
      for (int at = 0; at < bytes.length; at += BLOCK_BYTES) {
        int end = Math.min(bytes.length, at + BLOCK_BYTES);
        if (holeBlocks > 0 && (at / BLOCK_BYTES / holeBlocks + holeBlocks) % 3 == 0) {
          Arrays.fill(bytes, at, end, (byte) 0);
        } else {
          Range.append(data, at, end, bytes.length);
        }
      }
      Attributes.Builder attributes = attributes(Modes.REGULAR | 0400).setSizeBytes(bytes.length);
      boolean isLinked = random.nextInt(8) == 0;
      attributes.setLinks(isLinked ? 2 : 1).setInode(linked.size() + 1);
      ModelFile file = make(attributes, ByteString.copyFrom(bytes), data, List.of());
      if (isLinked) {
        linked.add(file);
      }
      return file;
    }

    private Attributes.Builder attributes(int mode) {
      return Attributes.newBuilder()
          .setMode(mode | random.nextInt(010000))
          .setUid(pick(List.of(0, 33, 70_000)))
          .setGid(pick(List.of(0, 33, 70_000)))
          .setModifyTimeNanos(random.nextLong(2_000_000_000_000_000L) * 1000);
    }

    private ModelFile make(
        Attributes.Builder attributes,
        ByteString content,
        List<Range> data,
        List<ModelFile> children) {
      Xattr xattr =
          Xattr.newBuilder()
              .setName(TreeEntry.bytes("user.a=%"))
              .setValue(TreeEntry.bytes("\0\u00ff\n" + random.nextInt()))
              .build();
      List<Xattr> xattrs = random.nextInt(6) == 0 ? List.of(xattr) : List.of();
      return new ModelFile(ByteString.EMPTY, attributes.build(), xattrs, content, data, children);
    }

    private <T> T pick(List<T> values) {
      return values.get(random.nextInt(values.size()));
    }
  }
}
