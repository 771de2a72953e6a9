package dev.trivet.replicate.propose;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.TrivetException;
import dev.trivet.peer.PeerErrors;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ProposeAnswer;
import dev.trivet.proto.peer.ProposeResponse;
import dev.trivet.replicate.Committed;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Commands that a follower forwarded together. They get one response, once all are applied. */
public final class ForwardedGroup {
  /** Far below the message size limit, because one outcome may be large. */
  private static final int MESSAGE_BYTES = 256 << 10;

  private ForwardedGroup() {}

  /**
   * Proposes the commands.
   *
   * @param target receives the results, in one or more messages
   * @return completes once all results are sent
   */
  public static CompletableFuture<Void> propose(
      List<Command> commands,
      Function<List<Command>, List<CompletableFuture<Committed>>> log,
      Consumer<ProposeResponse> target) {
    List<CompletableFuture<Committed>> proposed = log.apply(commands);
    List<CompletableFuture<ProposeAnswer>> responses = new ArrayList<>(proposed.size());
    for (int i = 0; i < proposed.size(); i++) {
      int place = i;
      responses.add(
          proposed.get(i).handle((committed, failure) -> result(place, committed, failure)));
    }
    return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
        .thenRun(() -> send(responses, target));
  }

  private static ProposeAnswer result(
      int place, @Nullable Committed committed, @Nullable Throwable failure) {
    ProposeAnswer.Builder result = ProposeAnswer.newBuilder().setPlace(place);
    if (committed != null) {
      return result.setIndex(committed.index()).setOutcome(committed.outcome()).build();
    }
    TrivetException known = PeerErrors.known(requireNonNull(failure, "neither done nor failed"));
    return result
        .setError(known.code().name())
        .setMessage(String.valueOf(known.getMessage()))
        .build();
  }

  private static void send(
      List<CompletableFuture<ProposeAnswer>> responses, Consumer<ProposeResponse> target) {
    ProposeResponse.Builder message = ProposeResponse.newBuilder();
    int bytes = 0;
    for (CompletableFuture<ProposeAnswer> done : responses) {
      ProposeAnswer result = done.join();
      if (bytes > 0 && bytes + result.getSerializedSize() > MESSAGE_BYTES) {
        target.accept(message.build());
        message.clear();
        bytes = 0;
      }
      message.addAnswers(result);
      bytes += result.getSerializedSize();
    }
    target.accept(message.build());
  }
}
