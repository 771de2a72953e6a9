package dev.trivet.layout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.trivet.proto.layout.CreateLayout;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CommitManifest;
import dev.trivet.proto.log.CreateBucket;
import dev.trivet.proto.log.DeleteObject;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The real state machine on a store in memory, with one bucket. Each extent is the content of one
 * object.
 */
final class LayoutMachine {
  static final long DISK = 1L << 40;
  static final long EXTENT_BYTES = 1 << 20;

  private final Store store = new MemoryDisk().open();
  private final StateMachine machine = new StateMachine(store, _ -> true);
  private long index;
  private @Nullable Layout cached;

  LayoutMachine() {
    this(FeatureLevel.LAYOUT);
  }

  LayoutMachine(int featureLevel) {
    accept(FeatureLevel.raiseTo(featureLevel));
    accept(
        Command.newBuilder().setCreateBucket(CreateBucket.newBuilder().setBucket("data")).build());
  }

  /** Returns the error's name, or an empty string. */
  String apply(Command command) {
    return applyAll(List.of(command)).getFirst();
  }

  /** Applies one entry. */
  List<String> applyAll(List<Command> commands) {
    return machine.apply(new LogPosition(1, ++index), 1000, commands).outcomes().stream()
        .map(outcome -> outcome.getRefusal().getCode())
        .toList();
  }

  void accept(Command command) {
    assertThat(apply(command)).as("%s", command).isEmpty();
  }

  <T extends @Nullable Object> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  @Nullable Layout maybeLayout() {
    try (ReadView view = store.view()) {
      cached = Layout.in(view, cached);
      return cached;
    }
  }

  Layout layout() {
    return Objects.requireNonNull(maybeLayout());
  }

  static long idOf(String name) {
    return name.hashCode();
  }

  /** A layout of a, b and c. */
  static Command create() {
    CreateLayout.Builder create = CreateLayout.newBuilder();
    List.of("a", "b", "c")
        .forEach(name ->
            create
                .addMembersBuilder()
                .setName(name)
                .setMemberId(idOf(name))
                .setCapacityBytes(DISK));
    return command(LayoutCommand.newBuilder().setCreate(create).build());
  }

  static Command command(LayoutCommand command) {
    return Command.newBuilder().setLayout(command).build();
  }

  /** A layout command in protobuf's text format. */
  static Command command(String text) {
    try {
      return command(TextFormat.parse(text, LayoutCommand.class));
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  static Command drain(String name, boolean isDraining) {
    return command("update_member { name: '%s' is_draining: %s }".formatted(name, isDraining));
  }

  static Command zone(String name, String zone) {
    return command("set_zone { name: '%s' zone: '%s' }".formatted(name, zone));
  }

  static Command reference(ExtentId id) {
    CommitManifest.Builder commit =
        CommitManifest.newBuilder().setBucket("data").setKey(id.toString());
    commit
        .getManifestBuilder()
        .setSizeBytes(EXTENT_BYTES)
        .setSha256(ByteString.copyFrom(new byte[32]))
        .addExtentsBuilder()
        .setId(id.toByteString())
        .setSizeBytes(EXTENT_BYTES);
    return Command.newBuilder().setCommitManifest(commit).build();
  }

  static Command release(ExtentId id) {
    return Command.newBuilder()
        .setDeleteObject(DeleteObject.newBuilder().setBucket("data").setKey(id.toString()))
        .build();
  }
}
