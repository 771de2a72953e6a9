package dev.trivet.mount;

import dev.trivet.common.ServedLevel;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.CloseSessionResponse;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.SessionRecord;
import io.grpc.stub.StreamObserver;

/** A cluster that opens every session, for as long as was asked, and always renews it. */
class GrantedSessions extends VolumesGrpc.VolumesImplBase {
  private volatile long timeToLiveMillis;
  private volatile VolumeResponse volume = VolumeResponse.getDefaultInstance();
  private volatile boolean isReadOnly;

  void setVolume(VolumeResponse volume) {
    this.volume = volume;
  }

  void grantReadOnly() {
    isReadOnly = true;
  }

  /** Inode 1 is an empty directory, and every other an empty file. */
  static Attributes inode(long number) {
    int type = number == FileTypes.ROOT ? FileTypes.DIRECTORY : FileTypes.REGULAR;
    return Attributes.newBuilder().setInode(number).setMode(type).setLinks(1).build();
  }

  @Override
  public void getAttributes(
      GetAttributesRequest request, StreamObserver<AttributesResponse> answer) {
    answer.onNext(AttributesResponse.newBuilder().setAttributes(inode(request.getInode())).build());
    answer.onCompleted();
  }

  @Override
  public void readDirectory(
      ReadDirectoryRequest request, StreamObserver<ReadDirectoryResponse> answer) {
    answer.onNext(ReadDirectoryResponse.newBuilder().setParent(FileTypes.ROOT).build());
    answer.onCompleted();
  }

  @Override
  public void getVolume(GetVolumeRequest request, StreamObserver<VolumeResponse> answer) {
    answer.onNext(volume);
    answer.onCompleted();
  }

  @Override
  public void openSession(OpenSessionRequest request, StreamObserver<SessionResponse> answer) {
    timeToLiveMillis = request.getTtlMillis();
    grant(request.getSessionId(), answer);
  }

  @Override
  public void renewSession(RenewSessionRequest request, StreamObserver<SessionResponse> answer) {
    grant(request.getSessionId(), answer);
  }

  private void grant(long sessionId, StreamObserver<SessionResponse> answer) {
    SessionRecord record =
        SessionRecord.newBuilder()
            .setSessionId(sessionId)
            .setTtlMillis(timeToLiveMillis)
            .setIsReadOnly(isReadOnly)
            .build();
    answer.onNext(
        SessionResponse.newBuilder()
            .setSession(record)
            .setFeatureLevel(ServedLevel.LOWEST)
            .build());
    answer.onCompleted();
  }

  @Override
  public void closeSession(
      CloseSessionRequest request, StreamObserver<CloseSessionResponse> answer) {
    answer.onNext(CloseSessionResponse.getDefaultInstance());
    answer.onCompleted();
  }
}
