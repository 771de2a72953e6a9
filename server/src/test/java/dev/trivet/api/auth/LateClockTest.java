package dev.trivet.api.auth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.QuietLog;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.RenewToken;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.StateMachine;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tokens at a node whose clock is an hour behind the leader's, which timestamps the entries. */
final class LateClockTest {
  private static final Duration LATE = Duration.ofHours(1);

  @TempDir private Path folder;
  private final List<Command> proposed = new ArrayList<>();
  private final SteadyClock clock = new SteadyClock();
  private final long logMillis = clock.millis() + LATE.toMillis();
  private Store store;
  private StateMachine state;

  @BeforeEach
  void open() {
    store = Store.open(folder, StoreOptions.DEFAULT);
    state = new StateMachine(store, _ -> true);
    apply(1, logMillis, OnlyRoot.COMMANDS);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aTokenThatIsUsedIsRenewedWhenAMinuteHasPassedInTheLog() {
    SimpleTokens tokens = new SimpleTokens(new Noting(), clock, new Random(1));

    use(tokens);
    List<Command> atOnce = List.copyOf(proposed);
    apply(2, logMillis + 60_000, List.of(renewal(2)));
    use(tokens);

    assertThat(atOnce).isEmpty();
    assertThat(proposed).containsExactly(renewal(1));
  }

  @Test
  void aSignedTokenEndsByTheSystemsClock() {
    clock.catchUp(logMillis);
    JwtKey key = JwtKey.Secret.of(JwtMethod.HS256, new byte[32]);
    Duration life = Duration.ofMinutes(30);
    long ends = System.currentTimeMillis() + life.toMillis();
    String token = new Jwt("root", state.access().revision(), 0, ends).signedBy(key);

    try (Authentication authentication =
            new Authentication(
                new TokenKind.Jwt(key, life),
                state::access,
                new Noting(),
                store,
                clock,
                InstantSource.system());
        ReadView view = store.view()) {
      assertThat(
              authentication
                  .guard()
                  .requirePrincipal(new CallerCredential.Token(token), view, state.access())
                  .getUser())
          .isEqualTo("root");
    }
  }

  private void use(SimpleTokens tokens) {
    try (ReadView view = store.view()) {
      assertThat(tokens.principal(OnlyRoot.TOKEN, view, state.access())).isNotNull();
    }
  }

  private void apply(long index, long millis, List<Command> commands) {
    var _ = state.apply(new LogPosition(1, index), millis, commands);
  }

  private static Command renewal(long token) {
    return Command.newBuilder().setRenewToken(RenewToken.newBuilder().setId(token)).build();
  }

  private final class Noting extends QuietLog {
    @Override
    public CompletableFuture<Committed> propose(Command command) {
      proposed.add(command);
      return super.propose(command);
    }
  }
}
