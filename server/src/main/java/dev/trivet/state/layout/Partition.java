package dev.trivet.state.layout;

import dev.trivet.proto.layout.FinishMove;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.PartitionRecord;
import dev.trivet.proto.log.Command;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * The extents whose ids begin with one byte, and the names of the members that store them.
 *
 * <p>Invariant: an upload of an accepted epoch reached two of the holders. Once a move is fenced,
 * it also reached two of the next holders.
 *
 * @param outgoing the holder that a move replaces; empty at rest
 * @param incoming its successor; empty at rest
 * @param epoch in which the latest move began
 * @param minEpoch the lowest accepted epoch
 */
public record Partition(
    int number, List<String> holders, String outgoing, String incoming, long epoch, long minEpoch) {
  public Partition {
    holders = List.copyOf(holders);
  }

  static Partition of(int number, PartitionRecord row) {
    return new Partition(
        number,
        row.getHoldersList(),
        row.getOutgoing(),
        row.getIncoming(),
        row.getEpoch(),
        row.getMinEpoch());
  }

  PartitionRecord.Builder toRow() {
    return PartitionRecord.newBuilder()
        .addAllHolders(holders)
        .setOutgoing(outgoing)
        .setIncoming(incoming)
        .setEpoch(epoch)
        .setMinEpoch(minEpoch);
  }

  public boolean isMoving() {
    return !incoming.isEmpty();
  }

  /** Whether uploads from before the latest move are rejected. */
  public boolean isFenced() {
    return minEpoch >= epoch;
  }

  /** The holders once the current move, if any, has finished. */
  public List<String> nextHolders() {
    return isMoving()
        ? holders.stream().map(name -> name.equals(outgoing) ? incoming : name).toList()
        : holders;
  }

  /** Where uploads go: the holders, then the incoming member. */
  public List<String> destinations() {
    return isMoving() ? Stream.concat(holders.stream(), Stream.of(incoming)).toList() : holders;
  }

  /** Whether a member is a destination, and so must keep the partition's extents. */
  public boolean isStoredBy(String name) {
    return holders.contains(name) || (isMoving() && incoming.equals(name));
  }

  /** Whether an upload is durable once these members have synced it. */
  public boolean isQuorum(Collection<String> names) {
    return isMajority(holders, names) && isMajority(nextHolders(), names);
  }

  private static boolean isMajority(List<String> set, Collection<String> names) {
    return 2 * set.stream().filter(names::contains).count() > set.size();
  }

  /**
   * The command that finishes this move. The incoming member proposes it after it has seen the move
   * fenced, and has then found all referenced extents on its disk.
   */
  public Command finishMove(long memberId) {
    FinishMove.Builder finish =
        FinishMove.newBuilder().setPartition(number).setEpoch(epoch).setMemberId(memberId);
    return Command.newBuilder().setLayout(LayoutCommand.newBuilder().setFinishMove(finish)).build();
  }
}
