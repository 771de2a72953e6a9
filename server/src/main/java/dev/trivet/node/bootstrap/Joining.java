package dev.trivet.node.bootstrap;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerTrust;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a node's join request until the committed configuration includes it. Adding it may fail
 * after it has started to catch up, and 'trivet cluster add' must then find it again.
 *
 * <p>Owns the duty {@code joining}, which then finishes.
 */
public final class Joining implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Joining.class);
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private final Member self;
  private final List<InitialMember> others;
  private final Supplier<List<Member>> members;
  private final Discovery discovery;
  private final Duty duty =
      Duty.named("joining", Schedule.every(ROUND).startingAtOnce()).paced(this::step);

  /**
   * @param initial the nodes that receive the join request
   * @param members the current configuration as this node knows it
   */
  public Joining(
      PeerTrust trust, Member self, List<InitialMember> initial, Supplier<List<Member>> members) {
    this.self = self;
    this.others = initial.stream().filter(other -> !other.name().equals(self.name())).toList();
    this.members = members;
    this.discovery = new Discovery(trust, self);
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  @Override
  public void close() {
    duty.close();
    // The channels are confined to the duty until it has ended.
    if (duty.awaitEnd(CLOSE_LIMIT)) {
      discovery.close();
    }
  }

  private @Nullable Duration step() throws InterruptedException {
    if (!isIn()) {
      discovery.ask(others);
      return ROUND;
    }
    discovery.close();
    LOG.debug("{} is in the configuration", self.name());
    return null;
  }

  private boolean isIn() {
    return members.get().stream().anyMatch(member -> member.id() == self.id());
  }
}
