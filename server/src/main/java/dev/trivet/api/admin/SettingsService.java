package dev.trivet.api.admin;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.proto.api.FinalizeUpgradeRequest;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import dev.trivet.proto.api.GetSettingsRequest;
import dev.trivet.proto.api.SettingsGrpc;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Trivet's service Settings: the feature level and the replicated settings. Methods block. */
public final class SettingsService extends SettingsGrpc.SettingsImplBase {
  private final CommandLog log;
  private final Membership membership;
  private final Store store;
  private final MemberReports reports;

  public SettingsService(
      CommandLog log, Membership membership, Store store, MemberReports reports) {
    this.log = log;
    this.membership = membership;
    this.store = store;
    this.reports = reports;
  }

  @Override
  public void finalizeUpgrade(
      FinalizeUpgradeRequest request, StreamObserver<FinalizeUpgradeResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          int previous = read(FeatureLevel::in);
          if (previous < FeatureLevel.HIGHEST) {
            requireEveryMemberUpgraded();
            propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
          }
          return FinalizeUpgradeResponse.newBuilder()
              .setPreviousLevel(previous)
              .setFeatureLevel(FeatureLevel.HIGHEST)
              .build();
        });
  }

  private void requireEveryMemberUpgraded() {
    List<Member> members = membership.members();
    Map<Long, ObserveNodeResponse> responses = reports.of(members);
    List<String> problems = new ArrayList<>();
    for (Member member : members) {
      ObserveNodeResponse response = responses.get(member.id());
      if (response == null) {
        if (!isReplaced(member)) {
          problems.add(member.name() + " is unreachable, so its version is unknown");
        }
      } else if (response.getMaxFeatureLevel() < FeatureLevel.HIGHEST) {
        problems.add(member.name() + " supports levels up to " + response.getMaxFeatureLevel());
      }
    }
    Stream.concat(membership.waiting().stream(), membership.admitting().stream())
        .map(Member::name)
        .distinct()
        .forEach(name -> problems.add(name + " is waiting to join: add it or stop it first"));
    if (!problems.isEmpty()) {
      throw ErrorCode.MEMBER_TOO_OLD.exception(
          "cannot raise the feature level to %d: %s"
              .formatted(FeatureLevel.HIGHEST, String.join("; ", problems)));
    }
  }

  @Override
  public void getSettings(GetSettingsRequest request, StreamObserver<ClusterSettings> observer) {
    Calls.answer(observer, () -> read(Settings::in));
  }

  @Override
  public void changeSettings(ClusterSettings request, StreamObserver<ClusterSettings> observer) {
    Calls.answer(
        observer,
        () -> {
          propose(Command.newBuilder().setChangeSettings(request).build());
          return read(Settings::in);
        });
  }

  /** Such a member has no data and no vote. If it returns with an older version, only it stops. */
  private boolean isReplaced(Member member) {
    try (ReadView view = store.view()) {
      Layout layout = Layout.in(view);
      return member.role() != Member.Role.VOTER
          && layout != null
          && layout.isReplaced(member.name());
    }
  }

  private void propose(Command command) {
    var _ = Calls.accepted(Calls.await(log.propose(command)));
  }

  private <T> T read(Function<Rows, T> query) {
    Calls.awaitBarrier(log.readBarrier());
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }
}
