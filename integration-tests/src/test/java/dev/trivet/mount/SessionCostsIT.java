package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.local.Python;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How many Raft commands and gRPC calls three mounts need that take turns on one file. */
@Tag("system")
final class SessionCostsIT extends KernelMounts {
  private static final Set<String> PROPOSING_CALLS =
      Set.of("Mutate", "UpdateMount", "RenewSession");

  private final List<Mounted> mounts = new ArrayList<>();
  private long firstIndex;

  private void mountThrice(Sharing sharing) throws Exception {
    String volume = node.newSharedVolume(sharing);
    for (int i = 0; i < 3; i++) {
      mounts.add(mountWithJournal(volume));
      mounts.getLast().channel().sendsAhead = true;
    }
    Files.writeString(mounts.getFirst().directory().resolve("file"), "0");
    mounts.forEach(each -> each.channel().forgetCalls());
    firstIndex = node.appliedIndex();
  }

  /** Runs a function of a path 1,000 times, on each mount in turn. */
  private void takeTurns(String function) throws Exception {
    String paths =
        mounts.stream()
            .map(each -> "'%s/file'".formatted(each.directory()))
            .collect(Collectors.joining(","));
    var _ =
        run(
            mounts.getFirst(),
            function + "for n in range(1000): turn([%s][n %% 3], n)".formatted(paths));
  }

  @ParameterizedTest
  @ValueSource(strings = {"flock", "lockf"})
  void aThousandLocksAndUnlocksTakeFewerThanFiftyCommands(String call) throws Exception {
    mountThrice(Sharing.SHARING_DELEGATED);

    takeTurns(Python.set("call", call) + Python.file("python/session_costs/lock_turn.py"));

    assertThat(commands()).isLessThan(50);
    assertThat(count(FaultyChannel::calls, Set.of("RequestLocks"))).isGreaterThan(1900);
    assertNoGrpcButRenewals();
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aThousandUpdatesOfASessionFileTakeFewerThanTwelveHundredCommands(Sharing sharing)
      throws Exception {
    mountThrice(sharing);

    takeTurns(Python.file("python/session_costs/update_turn.py"));

    assertThat(commands()).isLessThan(1200);
    assertThat(count(FaultyChannel::calls, Set.of("ReadFile", "ReadShared"))).isLessThan(100);
    assertNoGrpcButRenewals();
    assertThat(Files.readString(mounts.getLast().directory().resolve("file")).strip())
        .isEqualTo("1000");
  }

  @Test
  void anExclusiveMountChangesAndReadsWithoutGrpc() throws Exception {
    mounts.add(mountWithJournal(node.newVolume(0, Durability.DURABILITY_CLOSE)));
    mounts.getFirst().channel().forgetCalls();

    var _ =
        run(mounts.getFirst(), "for n in range(20): open(str(n), 'w').write('x'); os.listdir()");

    assertThat(count(FaultyChannel::calls, Set.of("Mutate"))).isGreaterThanOrEqualTo(20);
    assertNoGrpcButRenewals();
  }

  private void assertNoGrpcButRenewals() {
    mounts.forEach(each -> assertThat(each.channel().grpcCalls()).isSubsetOf("RenewSession"));
  }

  private long count(Function<FaultyChannel, List<String>> calls, Set<String> methods) {
    return mounts.stream()
        .flatMap(each -> calls.apply(each.channel()).stream())
        .filter(methods::contains)
        .count();
  }

  /** An entry of the log may hold several calls, and the node proposes some commands itself. */
  private long commands() {
    long calls = count(FaultyChannel::calls, PROPOSING_CALLS);
    long entries = node.appliedIndex() - firstIndex;
    System.out.printf("%d proposing calls, %d log entries%n", calls, entries);
    return Math.max(calls, entries);
  }
}
