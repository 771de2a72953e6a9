package dev.trivet.mount;

import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.MountState;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.mount.FileModel.Node;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Random file calls, made on a {@link FileModel} and then on a mount. Every result is compared, so
 * a wrong cache is found as well as a wrong journal.
 */
final class CrashProgram {
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "e");
  private static final int MAX_HANDLES = 5;

  private record Handle(Node node, OpenFile file) {}

  /** A name in a directory, and what it refers to. */
  private record Place(Node directory, String name, @Nullable Node node) {}

  private final Random random;
  private final FileModel model;
  private final TestMount mount;
  private final MountState state;
  private final boolean isDurableOnClose;
  private final List<Handle> handles = new ArrayList<>();

  CrashProgram(Random random, FileModel model, TestMount mount, boolean isDurableOnClose) {
    this.random = random;
    this.model = model;
    this.mount = mount;
    this.state = mount.state;
    this.isDurableOnClose = isDurableOnClose;
  }

  /** One call. If it throws, the model has made the change and the mount may have. */
  void step() {
    try {
      int kind = random.nextInt(100);
      if (kind < 45 || handles.isEmpty()) {
        changeNames(place());
      } else {
        useHandle(pick(handles));
      }
      if (isDurableOnClose) {
        model.drained();
      }
    } finally {
      model.endStep();
    }
  }

  /** An fsync of a directory. */
  void syncDirectory() {
    state.changes().syncQueue();
    model.drained();
    model.endStep();
  }

  /** What an unmount does. */
  void finish() {
    while (!handles.isEmpty()) {
      close(handles.getFirst());
      model.endStep();
    }
    state.files().syncAll();
    model.drained();
    model.endStep();
  }

  private void changeNames(Place place) {
    switch (random.nextInt(14)) {
      case 0, 1, 2, 3 -> make(place, FileTypes.REGULAR);
      case 4 -> make(place, random.nextInt(4) == 0 ? FileTypes.SYMBOLIC_LINK : FileTypes.DIRECTORY);
      case 5 -> remove(existing());
      case 6, 7 -> rename(existing(), place, random.nextInt(5) % 3);
      case 8 -> link(existing().node(), place);
      case 9 -> chmod(existing().node());
      case 10, 11 -> open(existing().node());
      case 12 ->
          assertThat(mount.list(place.directory().inode))
              .containsExactlyElementsOf(place.directory().children.keySet());
      default -> syncDirectorySometimes();
    }
  }

  private void useHandle(Handle handle) {
    int size = handle.node().content().length;
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3 -> write(handle, random.nextInt(size + 100), 1 + random.nextInt(5000));
      case 4, 5 -> write(handle, Math.min(size, 300_000), 60_000 + random.nextInt(150_000));
      case 6 -> write(handle, random.nextInt(100_000), 1 + random.nextInt(500_000));
      case 7 -> truncate(handle.node(), random.nextBoolean() ? 0 : random.nextInt(size + 1000));
      case 8, 9 -> read(handle, random.nextInt(size + 10), random.nextInt(200_000));
      case 10 -> {
        model.flushed(handle.node());
        state.files().sync(handle.file());
        model.synced(handle.node());
      }
      case 11 -> allocate(handle, random.nextInt(size + 100), 1 + random.nextInt(1000));
      default -> close(handle);
    }
  }

  private void make(Place place, int type) {
    Node directory = place.directory();
    if (place.node() != null) {
      assertRejected(() -> mount.make(directory.inode, place.name(), type));
      return;
    }
    Node made = new Node(type);
    directory.children.put(place.name(), made);
    model.changed(made);
    made.inode = mount.make(directory.inode, place.name(), type);
    open(made);
  }

  private void remove(Place place) {
    Node node = place.node();
    long directory = place.directory().inode;
    Runnable call =
        node != null && node.isDirectory()
            ? () -> state.names().removeDirectory(directory, name(place.name()))
            : () -> state.names().unlink(directory, name(place.name()));
    if (node == null || !node.children.isEmpty()) {
      assertRejected(call);
      return;
    }
    place.directory().children.remove(place.name());
    node.names--;
    model.changed(node);
    call.run();
  }

  private void rename(Place from, Place to, int flags) {
    Rename rename =
        Rename.newBuilder()
            .setOldParent(from.directory().inode)
            .setOldName(name(from.name()))
            .setNewParent(to.directory().inode)
            .setNewName(name(to.name()))
            .setFlags(flags)
            .build();
    Node moved = from.node();
    Node target = to.node();
    if (moved == null || !canRename(moved, from, to, flags)) {
      assertRejected(() -> state.names().rename(rename));
      return;
    }
    if (!moved.equals(target)) {
      from.directory().children.remove(from.name());
      to.directory().children.put(to.name(), moved);
      model.changed(moved);
      if (target != null) {
        model.flushed(moved);
        model.changed(target);
        if (flags == NameRules.EXCHANGE) {
          from.directory().children.put(from.name(), target);
        } else {
          target.names--;
        }
      }
    }
    state.names().rename(rename);
  }

  private static boolean canRename(Node moved, Place from, Place to, int flags) {
    Node target = to.node();
    if (moved.contains(to.directory())) {
      return false;
    }
    if (target == null) {
      return flags != NameRules.EXCHANGE;
    }
    return switch (flags) {
      case NameRules.NO_REPLACE -> false;
      case NameRules.EXCHANGE -> !target.contains(from.directory());
      default ->
          target.equals(moved)
              || (target.isDirectory() == moved.isDirectory() && target.children.isEmpty());
    };
  }

  private void link(@Nullable Node node, Place place) {
    if (node == null) {
      return;
    }
    Link link =
        Link.newBuilder()
            .setInode(node.inode)
            .setParent(place.directory().inode)
            .setName(name(place.name()))
            .build();
    if (node.isDirectory() || place.node() != null) {
      assertRejected(() -> state.names().link(link));
      return;
    }
    place.directory().children.put(place.name(), node);
    node.names++;
    model.changed(node);
    assertThat(state.names().link(link).getLinks()).isEqualTo(node.names);
  }

  private void chmod(@Nullable Node node) {
    if (node != null) {
      node.permissions = random.nextInt(01000);
      model.changed(node);
      state.attributes().set(change(node).setMode(node.permissions).build());
    }
  }

  private void syncDirectorySometimes() {
    if (random.nextInt(3) == 0) {
      state.changes().drain();
      model.drained();
    }
  }

  private void open(@Nullable Node node) {
    if (node != null && node.type == FileTypes.REGULAR && handles.size() < MAX_HANDLES) {
      handles.add(new Handle(node, state.files().open(node.inode)));
    }
  }

  private void close(Handle handle) {
    handles.remove(handle);
    model.flushed(handle.node());
    mount.close(handle.file());
  }

  private void write(Handle handle, int offset, int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(random.nextLong()).nextBytes(bytes);
    byte[] content = grown(handle.node(), offset + length);
    System.arraycopy(bytes, 0, content, offset, length);
    model.setContent(handle.node(), content);
    mount.write(handle.file(), offset, bytes);
  }

  private void truncate(Node node, int size) {
    model.setContent(node, Arrays.copyOf(node.content(), size));
    model.flushed(node);
    state.attributes().set(change(node).setSizeBytes(size).build());
  }

  private void allocate(Handle handle, int offset, int length) {
    model.setContent(handle.node(), grown(handle.node(), offset + length));
    model.flushed(handle.node());
    state
        .space()
        .allocate(
            handle.file(),
            Allocate.newBuilder()
                .setInode(handle.file().inode().number())
                .setOffset(offset)
                .setLength(length)
                .build());
  }

  private void read(Handle handle, int offset, int length) {
    byte[] content = handle.node().content();
    byte[] expected =
        Arrays.copyOfRange(
            content, Math.min(offset, content.length), Math.min(offset + length, content.length));
    assertThat(Arrays.mismatch(TestMount.read(handle.file(), offset, length), expected))
        .as("the first wrong byte of a read")
        .isEqualTo(-1);
    assertThat(state.attributes().get(handle.node().inode).getSizeBytes())
        .isEqualTo(content.length);
  }

  private static byte[] grown(Node file, int size) {
    return Arrays.copyOf(file.content(), Math.max(size, file.content().length));
  }

  private static SetAttributes.Builder change(Node node) {
    return SetAttributes.newBuilder().setInode(node.inode);
  }

  /** Any error but a rejection passes through: it means that the mount has crashed. */
  private static void assertRejected(Runnable call) {
    try {
      call.run();
    } catch (ErrnoException _) {
      return;
    } catch (TrivetException e) {
      if (e.code().effect() == Effect.REJECTED || e.code() == ErrorCode.NOT_PERMITTED) {
        return;
      }
      throw e;
    }
    throw new AssertionError("an invalid call succeeded");
  }

  private Place place() {
    Node directory = pick(model.paths().values().stream().filter(Node::isDirectory).toList());
    String name = pick(NAMES);
    return new Place(directory, name, directory.children.get(name));
  }

  /** Most of the time, a name that exists. */
  private Place existing() {
    Place place = place();
    for (int attempt = 0; attempt < 4 && place.node() == null; attempt++) {
      place = place();
    }
    return place;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
