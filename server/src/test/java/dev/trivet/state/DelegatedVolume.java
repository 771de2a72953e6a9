package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** A state machine with the delegated volume "v", its mounts A and B, and the file "file". */
final class DelegatedVolume {
  static final long A = 1;
  static final long B = 2;
  static final long ROOT = 1;
  static final long FILE = 2;

  final Store store = new MemoryDisk().open();
  final StateMachine machine = new StateMachine(store, _ -> true);
  private long millis = 1_000_000;
  private long sequence;

  DelegatedVolume() {
    accept(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
    accept(command("take_leadership {}"));
    accept(command("create_volume { name: 'v' shared: true sharing: SHARING_DELEGATED }"));
    accept(opening(A, true));
    accept(opening(B, true));
    change(A, "make_node { parent: 1 name: 'file' }");
    acknowledge(A);
    acknowledge(B);
  }

  static <M extends Message> M parse(String text, Class<M> type) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  static Command.Builder command(String text) {
    return parse(text, Command.class).toBuilder();
  }

  static Command.Builder opening(long session, boolean canDelegate) {
    return command(
        "open_session { volume: 'v' session_id: %d ttl_millis: 15000 lease { millis: 5000 } can_share: true can_delegate: %b }"
            .formatted(session, canDelegate));
  }

  static Command.Builder renewal(long session) {
    return command(
        "renew_session { session_id: %d lease { millis: 5000 } can_delegate: true }"
            .formatted(session));
  }

  static Command.Builder mutation(long session, String... operations) {
    MutateVolume.Builder mutation = MutateVolume.newBuilder().setSessionId(session);
    List.of(operations).forEach(each -> mutation.addOperations(parse(each, Operation.class)));
    return Command.newBuilder().setMutateVolume(mutation);
  }

  static String append(long inode) {
    return "write { inode: %d append: true slices { length: 1 inline: 'x' } }".formatted(inode);
  }

  static String owned(String operation) {
    return operation + " is_delegated: true";
  }

  static String giveBack(long start, long end) {
    return "return_inodes { ranges { start: %d end: %d } }".formatted(start, end);
  }

  Outcome apply(Command.Builder command) {
    return machine
        .apply(new LogPosition(1, store.applied().index() + 1), millis, List.of(command.build()))
        .outcomes()
        .getFirst();
  }

  Outcome accept(Command.Builder command) {
    Outcome outcome = apply(command);
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome;
  }

  void assertRejected(Command.Builder command, ErrorCode code) {
    assertThat(apply(command).getRefusal().getCode()).isEqualTo(code.name());
  }

  MutateResult change(long session, String... operations) {
    return accept(mutation(session, operations)).getMutate();
  }

  Command.Builder update(long session, String fields) {
    return command(
        "update_mount { session_id: %d sequence: %d %s }".formatted(session, ++sequence, fields));
  }

  void acknowledge(long session) {
    accept(update(session, "acknowledged: " + feed(session).getPosition()));
  }

  List<Long> offer(long session, String fields) {
    return change(session, "offer_inodes { " + fields + " }").getResults(0).getInodesList();
  }

  List<Long> claim(long session) {
    return change(session, "claim_inodes {}").getResults(0).getInodesList();
  }

  void own(long session, long inode) {
    offer(session, "inodes: " + inode);
    acknowledge(A);
    acknowledge(B);
    assertThat(claim(session)).containsExactly(inode);
  }

  long reserve(long session, int count) {
    return change(session, "reserve_inodes { delegate: true count: " + count + " }")
        .getResults(0)
        .getFirstInode();
  }

  /** Lets time pass, while these sessions try to renew. */
  void pass(int seconds, long... renewing) {
    for (int i = 0; i < seconds; i++) {
      millis += 1000;
      for (long session : renewing) {
        apply(renewal(session));
      }
      accept(command("expire_due { limit: 100 }"));
    }
  }

  ChangeFeed feed(long session) {
    return query(
        rows -> ChangeFeeds.feed(rows, VolumeQueries.requireSession(rows, session), 0).build());
  }

  MountStatus status(long session) {
    return feed(session).getStatus();
  }

  SharedRead.Result read(long session, String request) {
    return query(rows ->
        new SharedRead(rows, VolumeQueries.requireSession(rows, session))
            .read(parse(request, ReadSharedRequest.class)));
  }

  ReadSharedResponse found(long session, String request) {
    return ((SharedRead.Found) read(session, request)).response().build();
  }

  /** Commits the recall that a read needs. */
  void recallFor(long session, String request) {
    SharedRead.Blocked blocked = (SharedRead.Blocked) read(session, request);
    accept(Command.newBuilder().setUpdateMount(Objects.requireNonNull(blocked.update())));
  }

  <T> T query(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }
}
