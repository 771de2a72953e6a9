package dev.trivet.client;

import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.PutBlobResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

/** A blob service that receives an entire upload and then rejects it. */
final class RefusesBlobs extends BlobsGrpc.BlobsImplBase {
  private final ErrorCode code;

  RefusesBlobs(ErrorCode code) {
    this.code = code;
  }

  @Override
  public StreamObserver<PutBlobRequest> putBlob(StreamObserver<PutBlobResponse> answer) {
    return new StreamObserver<>() {
      @Override
      public void onNext(PutBlobRequest request) {}

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        answer.onError(
            Status.UNAVAILABLE.asRuntimeException(StatusMapper.trailersOf(code.exception())));
      }
    };
  }
}
