package dev.trivet.mount;

import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A cluster that answers the changes of a mount as a test wants it to, and remembers them. */
final class ScriptedChanges extends GrantedSessions {
  private final Function<MutateRequest, MutateResponse> script;
  private final List<MutateRequest> requests = new CopyOnWriteArrayList<>();

  /**
   * @param script gives the response to each attempt
   */
  ScriptedChanges(Function<MutateRequest, MutateResponse> script) {
    this.script = script;
  }

  /** Success: what each operation leaves of its inode, with which a reservation begins. */
  static MutateResponse done(MutateRequest request, Function<Operation, Attributes> attributes) {
    MutateResponse.Builder answer = MutateResponse.newBuilder();
    for (Operation operation : request.getOperationsList()) {
      Attributes inode = attributes.apply(operation);
      OperationResult.Builder result = answer.addResultsBuilder();
      if (operation.hasReserveInodes()) {
        result.setFirstInode(inode.getInode());
      } else {
        result.setAttributes(inode);
      }
    }
    return answer.build();
  }

  /** All attempts that came, in their order. */
  List<MutateRequest> requests() {
    return List.copyOf(requests);
  }

  @Override
  public void mutate(MutateRequest request, StreamObserver<MutateResponse> answer) {
    requests.add(request);
    answer.onNext(script.apply(request));
    answer.onCompleted();
  }
}
