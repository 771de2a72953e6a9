package dev.trivet.state.layout;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.layout.CreateLayout;
import dev.trivet.proto.layout.FinishMove;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.proto.layout.Move;
import dev.trivet.proto.layout.PartitionRecord;
import dev.trivet.proto.layout.SetZone;
import dev.trivet.proto.layout.UpdateMember;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.Journals;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Applies the commands that change the layout. Each keeps the invariant of {@link Partition},
 * however late or often it is applied, so safety does not depend on the leader's decisions.
 */
public final class LayoutCommands {
  private static final Pattern ZONE = Pattern.compile("[A-Za-z0-9._-]{0,63}");

  private final EntryContext context;

  /** Its epoch is 0 while there is no layout. */
  private final LayoutRecord.Builder head;

  private LayoutCommands(EntryContext context) {
    this.context = context;
    LayoutRecord stored = LayoutRows.head(context.rows());
    this.head = stored == null ? LayoutRecord.newBuilder() : stored.toBuilder();
  }

  public static Outcome apply(EntryContext context, LayoutCommand command) {
    context.savepoint();
    try {
      new LayoutCommands(context).run(command);
      return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
    } catch (TrivetException rejection) {
      context.rollback();
      return EntryContext.reject(rejection.code(), String.valueOf(rejection.getMessage()));
    }
  }

  private void run(LayoutCommand command) {
    require(exists() || command.hasCreate() || command.hasSetZone(), "the cluster has no layout");
    switch (command.getKindCase()) {
      case CREATE -> create(command.getCreate());
      case UPDATE_MEMBER -> update(command.getUpdateMember());
      case DROP_MEMBER -> drop(command.getDropMember());
      case SET_ZONE -> setZone(command.getSetZone());
      case BEGIN_MOVES -> begin(command.getBeginMoves().getMovesList());
      case CANCEL_MOVES -> command.getCancelMoves().getMovesList().forEach(this::cancel);
      case FENCE_EPOCH -> fence(command.getFenceEpoch());
      case FINISH_MOVE -> finish(command.getFinishMove());
      case SETTLE -> head.clearMovesDone().clearMovingSinceMillis();
      case KIND_NOT_SET ->
          throw ErrorCode.INVALID_ARGUMENT.exception("the layout command is empty");
    }
    if (exists()) {
      LayoutRows.putHead(context.rows(), head.setVersion(head.getVersion() + 1).build());
      context.tell(new Change.LayoutChanged());
    }
  }

  private boolean exists() {
    return head.getEpoch() > 0;
  }

  private void create(CreateLayout command) {
    if (exists()) {
      return;
    }
    command.getMembersList().forEach(this::update);
    require(head.getMembersCount() == Layout.COPIES, "a layout begins with three members");
    head.setEpoch(1);
    PartitionRecord.Builder partition = PartitionRecord.newBuilder().setEpoch(1);
    head.getMembersList().forEach(member -> partition.addHolders(member.getName()));
    for (int number = 0; number < Layout.PARTITIONS; number++) {
      LayoutRows.putPartition(context.rows(), number, partition);
    }
  }

  private void update(UpdateMember command) {
    String name = command.getName();
    if (indexOf(name) < 0 && command.hasMemberId() && !name.isEmpty()) {
      head.addMembers(
          LayoutMember.newBuilder().setName(name).setZone(LayoutRows.zone(context.rows(), name)));
    }
    LayoutMember.Builder member = member(name);
    if (command.hasMemberId()) {
      member.setMemberId(command.getMemberId());
    }
    if (command.hasCapacityBytes()) {
      member.setCapacityBytes(command.getCapacityBytes());
    }
    if (command.hasIsAway()) {
      member.setIsAway(command.getIsAway());
    }
    if (command.hasIsFull()) {
      member.setIsFull(command.getIsFull());
    }
    if (command.hasIsDraining()) {
      member.setIsDraining(command.getIsDraining());
    }
  }

  /** Throws INVALID_ARGUMENT for a malformed label. */
  public static void requireValidZone(String zone) {
    if (!ZONE.matcher(zone).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a zone has up to 63 letters, digits, '-', '_' or '.'");
    }
  }

  private void setZone(SetZone command) {
    requireValidZone(command.getZone());
    LayoutRows.putZone(context.rows(), command.getName(), command.getZone());
    if (indexOf(command.getName()) >= 0) {
      long domains = lastingDomains();
      member(command.getName()).setZone(command.getZone());
      // Labels are ignored in fewer than three zones. To reject the last one would leave the others
      // in force.
      boolean areIgnored =
          FeatureLevel.in(context.rows()) >= FeatureLevel.LARGE_DATA
              && head.getMembersList().stream().map(Layout::failureDomain).distinct().count()
                  < Layout.COPIES;
      if (!areIgnored) {
        requireDomainsKept(domains);
      }
    }
  }

  private long lastingDomains() {
    return head.getMembersList().stream()
        .filter(member -> !member.getIsDraining())
        .map(Layout::failureDomain)
        .distinct()
        .count();
  }

  private void requireDomainsKept(long before) {
    if (lastingDomains() < Math.min(before, Layout.COPIES)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "three copies need three members in different zones, and this change would leave "
              + lastingDomains());
    }
  }

  private void drop(String name) {
    for (int number = 0; number < Layout.PARTITIONS; number++) {
      require(!partition(number).isStoredBy(name), "the member still has partitions");
    }
    if (indexOf(name) >= 0) {
      head.removeMembers(indexOf(name));
    }
  }

  private void begin(List<Move> moves) {
    head.setEpoch(head.getEpoch() + 1);
    if (head.getMovingSinceMillis() == 0) {
      head.setMovingSinceMillis(context.timeMillis());
    }
    for (Move move : moves) {
      Partition partition = partition(move.getPartition());
      require(
          !partition.isMoving()
              && partition.isStoredBy(move.getOutgoing())
              && !partition.isStoredBy(move.getIncoming())
              && indexOf(move.getIncoming()) >= 0,
          "the move does not fit the layout");
      put(
          partition,
          partition
              .toRow()
              .setOutgoing(move.getOutgoing())
              .setIncoming(move.getIncoming())
              .setEpoch(head.getEpoch()));
    }
  }

  /** Needs no new epoch, because uploads during the move also reached two of the old holders. */
  private void cancel(Move move) {
    Partition partition = partition(move.getPartition());
    if (partition.incoming().equals(move.getIncoming())
        && partition.outgoing().equals(move.getOutgoing())) {
      put(partition, partition.toRow().clearOutgoing().clearIncoming());
    }
  }

  /**
   * A fence must not reject what was fsynced, so the leader repeats it once older journals are
   * closed.
   */
  private void fence(long epoch) {
    if (Journals.sealBefore(context, Math.min(epoch, head.getEpoch()))) {
      return;
    }
    for (int number = 0; number < Layout.PARTITIONS; number++) {
      Partition partition = partition(number);
      if (!partition.isFenced() && partition.epoch() <= epoch) {
        put(partition, partition.toRow().setMinEpoch(partition.epoch()));
      }
    }
  }

  private void finish(FinishMove command) {
    Partition partition = partition(command.getPartition());
    require(
        partition.isMoving()
            && partition.epoch() == command.getEpoch()
            && member(partition.incoming()).getMemberId() == command.getMemberId(),
        "the move is not in progress");
    require(partition.isFenced(), "the move is not fenced yet");
    put(
        partition,
        partition
            .toRow()
            .clearHolders()
            .addAllHolders(partition.nextHolders())
            .clearOutgoing()
            .clearIncoming());
    head.setMovesDone(head.getMovesDone() + 1);
  }

  private Partition partition(int number) {
    require(number >= 0 && number < Layout.PARTITIONS, "there is no such partition");
    return LayoutRows.requirePartition(context.rows(), number);
  }

  private void put(Partition partition, PartitionRecord.Builder row) {
    LayoutRows.putPartition(context.rows(), partition.number(), row);
  }

  private LayoutMember.Builder member(String name) {
    if (indexOf(name) < 0) {
      throw ErrorCode.MEMBER_NOT_FOUND.exception("the layout has no member named '" + name + "'");
    }
    return head.getMembersBuilder(indexOf(name));
  }

  private int indexOf(String name) {
    return head.getMembersList().stream().map(LayoutMember::getName).toList().indexOf(name);
  }

  private static void require(boolean isMet, String otherwise) {
    if (!isMet) {
      throw ErrorCode.PRECONDITION_FAILED.exception(otherwise);
    }
  }
}
