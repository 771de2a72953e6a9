package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.FinalizeUpgradeRequest;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import dev.trivet.proto.api.SettingsGrpc;
import io.grpc.StatusRuntimeException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Requests whose outcome depends on the feature level. */
final class Upgrades {
  private Upgrades() {}

  static FinalizeUpgradeResponse finalizeUpgrade(TrivetClient root) {
    return SettingsGrpc.newBlockingStub(root.channel())
        .finalizeUpgrade(FinalizeUpgradeRequest.getDefaultInstance());
  }

  static void assertRejected(ThrowingCallable request, ErrorCode expected) {
    assertThatThrownBy(request)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(StatusMapper.of(e, false).code()).as(e.toString()).isEqualTo(expected));
  }
}
