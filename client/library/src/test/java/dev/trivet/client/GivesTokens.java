package dev.trivet.client;

import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthenticateRequest;
import dev.trivet.proto.etcd.AuthenticateResponse;
import io.grpc.stub.StreamObserver;

/** An Authenticate service that accepts every user. */
final class GivesTokens extends AuthGrpc.AuthImplBase {
  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> answer) {
    answer.onNext(AuthenticateResponse.newBuilder().setToken("token").build());
    answer.onCompleted();
  }
}
