package dev.trivet.chaos.schedule.mounts;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.ReadSharedResponse;

/**
 * Makes the current code send what release 0.4.0 sends, by hiding the epochs of locks from it. As
 * in that release, the epoch is an unknown field of the status, which the next poll repeats.
 */
final class OldProtocol {
  private OldProtocol() {}

  static Object request(Object request) {
    if (!(request instanceof FollowChangesRequest poll)) {
      return request;
    }
    try {
      return FollowChangesRequest.parseFrom(
          poll.toBuilder().clearKnownLockTurns().build().toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  static Object response(Object response) {
    return switch (response) {
      case ChangeFeed feed -> withoutEpoch(feed);
      case ReadSharedResponse read ->
          read.toBuilder().setFeed(withoutEpoch(read.getFeed())).build();
      case MountUpdateResult result -> result.toBuilder().clearIsStale().build();
      default -> response;
    };
  }

  private static ChangeFeed withoutEpoch(ChangeFeed feed) {
    if (!feed.getStatus().hasLockEpoch()) {
      return feed;
    }
    UnknownFieldSet.Field epoch =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(feed.getStatus().getLockEpoch().toByteString())
            .build();
    MountStatus.Builder status = feed.getStatus().toBuilder().clearLockEpoch();
    status.setUnknownFields(
        UnknownFieldSet.newBuilder().addField(MountStatus.LOCK_EPOCH_FIELD_NUMBER, epoch).build());
    return feed.toBuilder().setStatus(status).build();
  }
}
