package dev.trivet.api.admin;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.layout.Domains;
import dev.trivet.layout.MemberView;
import dev.trivet.layout.MoveAdmission;
import dev.trivet.layout.PartitionSizes;
import dev.trivet.peer.Member;
import dev.trivet.proto.api.AddStorageMemberRequest;
import dev.trivet.proto.layout.CreateLayout;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.SetZone;
import dev.trivet.proto.layout.UpdateMember;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.LayoutCommands;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An operator's changes of the layout. They record the intent, and the leader moves the data.
 * Methods block and are thread-safe.
 */
final class StorageMembers {
  private static final Duration REGISTRATION = Duration.ofSeconds(30);

  private final CommandLog log;
  private final Membership membership;
  private final Store store;
  private final MemberReports reports;
  private final CopyGuard copies;

  StorageMembers(
      CommandLog log, Membership membership, Store store, MemberReports reports, CopyGuard copies) {
    this.log = log;
    this.membership = membership;
    this.store = store;
    this.reports = reports;
    this.copies = copies;
  }

  /** Returns warnings. */
  List<String> add(AddStorageMemberRequest request) {
    String name = request.getName();
    Layout layout = currentLayout();
    boolean isWaiting = has(membership.waiting(), name);
    requireKnown(name, ErrorCode.NO_NEWCOMER);
    LayoutMember known = layout == null ? null : layout.member(name);
    if (!isWaiting && (known == null || !known.getIsDraining())) {
      requireResponse(name);
    }
    if (layout == null && has(membership.voters(), name)) {
      if (isWaiting) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "%s replaces a voter and adds no capacity: run 'trivet cluster add %s'"
                .formatted(name, name));
      }
      label(request);
      return List.of();
    }
    CreateLayout creation = layout == null ? creation() : null;
    List<String> warnings =
        new ArrayList<>(isWaiting ? copies.checkDeparture(name, request.getForce()) : List.of());
    label(request);
    if (creation != null) {
      // Before it joins, or the new member would fetch every extent.
      propose(LayoutCommand.newBuilder().setCreate(creation));
    }
    if (isWaiting) {
      Calls.await(membership.add(name), Membership.LONGEST_CHANGE);
    }
    if (awaitRegistered(name).getIsDraining()) {
      update(UpdateMember.newBuilder().setName(name).setIsDraining(false));
    }
    warnings.addAll(zoneWarnings());
    return List.copyOf(warnings);
  }

  /** Its replacement may still be starting, and must not be reported as added. */
  private void requireResponse(String name) {
    if (reports
        .of(membership.members().stream().filter(member -> member.name().equals(name)).toList())
        .isEmpty()) {
      throw ErrorCode.NO_NEWCOMER.exception(
          name + " is a member, but it is unreachable, and no node is waiting to replace it");
    }
  }

  private void label(AddStorageMemberRequest request) {
    if (!request.getZone().isEmpty()) {
      var _ =
          setZone(
              SetZone.newBuilder().setName(request.getName()).setZone(request.getZone()).build());
    }
  }

  private CreateLayout creation() {
    List<Member> voters = membership.voters();
    if (voters.size() != Layout.COPIES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "storage members need a cluster of three voters, and this one has " + voters.size());
    }
    CreateLayout.Builder creation = CreateLayout.newBuilder();
    List<MemberView> views = reports.views(voters);
    // For a voter that is down. The leader corrects it when that voter responds.
    long assumedBytes =
        views.stream()
            .map(MemberView::report)
            .filter(Objects::nonNull)
            .mapToLong(MemberView.Report::capacityBytes)
            .min()
            .orElse(0);
    for (MemberView voter : views) {
      creation
          .addMembersBuilder()
          .setName(voter.name())
          .setMemberId(voter.id())
          .setCapacityBytes(voter.report() == null ? assumedBytes : voter.report().capacityBytes());
    }
    return creation.build();
  }

  /** Waits for the leader to enter the member, so that the next status shows its moves. */
  private LayoutMember awaitRegistered(String name) {
    long began = System.nanoTime();
    while (System.nanoTime() - began < REGISTRATION.toNanos()) {
      Layout layout = currentLayout();
      LayoutMember entered = layout == null ? null : layout.member(name);
      if (entered != null
          && membership.members().stream()
              .anyMatch(member -> member.id() == entered.getMemberId())) {
        return entered;
      }
      CopyGuard.pause();
    }
    throw ErrorCode.UNREACHABLE.exception(
        name + " is a member, but does not respond; it gets its share once it does");
  }

  void drain(String name) {
    Layout layout = currentLayout();
    LayoutMember member = layout == null ? null : layout.member(name);
    if (layout == null || member == null) {
      requireKnown(name, ErrorCode.MEMBER_NOT_FOUND);
      throw ErrorCode.INVALID_ARGUMENT.exception(
          layout == null
              ? "cannot drain %s: every member stores all data; add a storage member first"
                  .formatted(name)
              : "cannot drain %s: it has no share yet".formatted(name));
    }
    if (member.getIsDraining()) {
      return;
    }
    List<MemberView> views = reports.views(membership.members());
    try (ReadView view = store.view()) {
      MoveAdmission.requireDrainable(name, layout, views, PartitionSizes.in(view));
    }
    update(UpdateMember.newBuilder().setName(name).setIsDraining(true));
  }

  /** Returns warnings. */
  List<String> setZone(SetZone request) {
    Layout layout = currentLayout();
    requireKnown(request.getName(), ErrorCode.MEMBER_NOT_FOUND);
    LayoutCommands.requireValidZone(request.getZone());
    if (layout != null) {
      List<MemberView> views = reports.views(membership.members());
      try (ReadView view = store.view()) {
        MoveAdmission.requireRoomForZone(request, layout, views, PartitionSizes.in(view));
      }
    }
    propose(
        LayoutCommand.newBuilder()
            .setSetZone(
                SetZone.newBuilder().setName(request.getName()).setZone(request.getZone())));
    return zoneWarnings();
  }

  private List<String> zoneWarnings() {
    Layout layout = currentLayout();
    return layout == null || Domains.hasEnoughZones(layout)
        ? List.of()
        : List.of("the members are in fewer than three zones, so zones are ignored");
  }

  private @Nullable Layout currentLayout() {
    Calls.awaitBarrier(log.readBarrier());
    try (ReadView view = store.view()) {
      return Layout.in(view);
    }
  }

  private void requireKnown(String name, ErrorCode otherwise) {
    if (!has(membership.waiting(), name) && !has(membership.members(), name)) {
      throw otherwise.exception(
          "no node named '%s' is a member or is waiting to join; waiting: %s"
              .formatted(name, membership.waiting().stream().map(Member::name).toList()));
    }
  }

  private static boolean has(List<Member> members, String name) {
    return members.stream().anyMatch(member -> member.name().equals(name));
  }

  private void update(UpdateMember.Builder update) {
    propose(LayoutCommand.newBuilder().setUpdateMember(update));
  }

  private void propose(LayoutCommand.Builder command) {
    var _ =
        Calls.accepted(Calls.await(log.propose(Command.newBuilder().setLayout(command).build())));
    Calls.awaitBarrier(log.readBarrier());
  }
}
