package dev.trivet.state.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import dev.trivet.store.ReadView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entries that would take more memory than there is. */
@Tag("system")
final class LargeEntryTest {
  private static final int KEYS = 18_000;
  private static final long LEASE = 7;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1_000]);
  private static final DeleteRangeRequest ALL =
      DeleteRangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setRangeEnd(ByteString.copyFromUtf8("l"))
          .build();

  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("put")).build();

  @TempDir private Path folder;
  private KeyNode node;

  @BeforeEach
  void load() {
    node = new KeyNode(folder);
    var _ =
        node.apply(
            List.of(
                Command.newBuilder()
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(60))
                    .build()));
    List<Command> entry = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      PutRequest put =
          PutRequest.newBuilder().setKey(key(i)).setValue(VALUE).setLease(LEASE).build();
      entry.add(Command.newBuilder().setPut(put).build());
      if (entry.size() == 1_000) {
        var _ = node.apply(List.copyOf(entry));
        entry.clear();
      }
    }
  }

  @AfterEach
  void close() {
    node.close();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k%05d".formatted(number));
  }

  @Test
  void aRangeGoesInOneRevisionWhichCanBeReadInPieces() {
    Applied applied = node.apply(List.of(Command.newBuilder().setDeleteRange(ALL).build()));

    assertThat(applied.outcomes().getFirst().getDeleteRange().getDeleted()).isEqualTo(KEYS);
    requireGoneInOneRevision(applied);
  }

  @Test
  void aLeaseEndsInOneRevisionHoweverManyKeysItHas() {
    Applied applied =
        node.apply(
            List.of(
                Command.newBuilder()
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE))
                    .build()));

    assertThat(applied.outcomes().getFirst().hasLeaseRevoke()).isTrue();
    requireGoneInOneRevision(applied);
  }

  private void requireGoneInOneRevision(Applied applied) {
    long revision = node.revision();
    assertThat(applied.changes()).contains(new Change.ManyKeysChanged(revision));
    List<Event> events = new ArrayList<>();
    int pieces = 0;
    try (ReadView view = node.view()) {
      boolean isLast = false;
      while (!isLast) {
        Change.KeysChanged piece = EventLog.read(view, revision, events.size(), 1).getFirst();
        assertThat(piece.revision()).isEqualTo(revision);
        assertThat(piece.from()).isEqualTo(events.size());
        events.addAll(piece.events());
        isLast = piece.isLast();
        pieces++;
      }
      assertThat(EventLog.read(view, revision + 1, 0, 1)).isEmpty();
    }
    assertThat(pieces).isGreaterThan(1);
    assertThat(events).hasSize(KEYS);
    for (int i = 0; i < KEYS; i++) {
      assertThat(events.get(i).getType()).isEqualTo(Event.EventType.DELETE);
      assertThat(events.get(i).getKv().getKey()).isEqualTo(key(i));
      assertThat(events.get(i).getPrevKv().getValue()).isEqualTo(VALUE);
    }
  }

  @Test
  void whatIsAnsweredAtLengthIsDoneThoughItsAnswerCannotWaitBesideOthers() {
    RangeRequest half = RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS / 2)).build();
    List<Command> entry = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      entry.add(
          Command.newBuilder()
              .setTxn(
                  TxnRequest.newBuilder()
                      .addSuccess(RequestOp.newBuilder().setRequestPut(PUT))
                      .addSuccess(RequestOp.newBuilder().setRequestRange(half)))
              .build());
    }
    entry.add(Command.newBuilder().setPut(PUT).build());
    long revision = node.revision();

    List<Outcome> outcomes = node.apply(entry).outcomes();

    assertThat(outcomes.getFirst().getTxn().getResponses(1).getResponseRange().getCount())
        .isEqualTo(KEYS / 2);
    assertThat(outcomes.get(5).getRefusal().getCode()).isEqualTo(ErrorCode.ANSWER_FORGOTTEN.name());
    assertThat(outcomes.getLast().hasPut()).isTrue();
    assertThat(node.revision()).isEqualTo(revision + 7);
  }

  @Test
  void whatMayBeUndoneIsRefusedWhenItIsTooMuchAndLeavesAllAsItWas() {
    long revision = node.revision();
    long hash = node.hash();

    List<Outcome> outcomes =
        node.apply(
                List.of(
                    Command.newBuilder()
                        .setTxn(
                            TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(ALL)))
                        .build(),
                    Command.newBuilder().setDeleteRange(ALL.toBuilder().setPrevKv(true)).build()))
            .outcomes();

    assertThat(outcomes)
        .extracting(outcome -> outcome.getRefusal().getCode())
        .containsOnly(ErrorCode.REQUEST_TOO_LARGE.name());
    assertThat(node.revision()).isEqualTo(revision);
    assertThat(node.hash()).isEqualTo(hash);
  }
}
