package dev.trivet.chaos.workload;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.check.BankTotal;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.bank.BankCall;
import dev.trivet.chaos.history.bank.BankResponse;
import dev.trivet.client.Compares;
import dev.trivet.client.Operations;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Moves money between accounts. Guarantee: a read of all accounts, at any node, finds the initial
 * total and no negative balance.
 */
public final class Bank extends RecordedWorkload<BankCall, BankResponse> {
  private static final int CLIENTS = 6;
  private static final int ACCOUNTS = 6;
  private static final long EACH = 100;
  private static final long MOST = 20;
  private static final long PAUSE_MILLIS = 20;
  private static final Floor FLOOR = new Floor(50, 0.1);

  private final ByteString prefix = ByteString.copyFromUtf8(Clusters.unusedName("bank") + "/");

  public Bank(List<String> endpoints, long seed) {
    super("bank", endpoints, seed, FLOOR);
  }

  @Override
  public void start() throws InterruptedException {
    try (TrivetClient client = WorkloadClients.connect(endpoints)) {
      Waiting.untilAnswered("accounts", () -> open(client));
    }
    crew.start("bank", endpoints, CLIENTS, seed, PAUSE_MILLIS, this::turn);
  }

  /** Opens all accounts atomically, so that no read finds a lower total. */
  private void open(TrivetClient client) {
    var opening = client.keys().txn().when(Compares.absent(key(account(0))));
    for (int i = 0; i < ACCOUNTS; i++) {
      opening.then(Operations.put(key(account(i)), money(EACH)));
    }
    var _ = opening.commit();
  }

  private boolean turn(WorkloadClients.Client client) throws InterruptedException {
    int from = client.random().nextInt(ACCOUNTS);
    BankCall call =
        client.random().nextInt(3) == 0
            ? new BankCall.ReadAll()
            : new BankCall.Transfer(
                account(from),
                account((from + 1 + client.random().nextInt(ACCOUNTS - 1)) % ACCOUNTS),
                1 + client.random().nextLong(MOST));
    return calls.make(client, call, () -> ask(client.connection(), call))
        instanceof Result.Answered<BankResponse>;
  }

  private Result<BankResponse> ask(TrivetClient client, BankCall call) {
    Map<String, KeyValue> found =
        client.keys().prefix(prefix, ACCOUNTS).getKvsList().stream()
            .collect(
                Collectors.toMap(
                    pair -> pair.getKey().substring(prefix.size()).toStringUtf8(), pair -> pair));
    return switch (call) {
      case BankCall.ReadAll _ ->
          new Result.Answered<>(
              new BankResponse.Balances(
                  found.entrySet().stream()
                      .collect(
                          Collectors.toMap(Map.Entry::getKey, entry -> money(entry.getValue())))));
      case BankCall.Transfer(String from, String to, long amount) ->
          transfer(client, account(found, from), account(found, to), amount);
    };
  }

  private static Result<BankResponse> transfer(
      TrivetClient client, KeyValue from, KeyValue to, long amount) {
    if (money(from) < amount) {
      return new Result.Refused<>("there is not enough");
    }
    boolean isDone =
        client
            .keys()
            .txn()
            .when(unchanged(from), unchanged(to))
            .then(
                Operations.put(from.getKey(), money(money(from) - amount)),
                Operations.put(to.getKey(), money(money(to) + amount)))
            .commit()
            .getSucceeded();
    return isDone
        ? new Result.Answered<>(new BankResponse.Transferred())
        : new Result.Refused<>("another one wrote meanwhile");
  }

  private static Compare unchanged(KeyValue pair) {
    return Compares.modRevision(pair.getKey()).equalTo(pair.getModRevision());
  }

  /** One that is not there is as empty as one without a revision. */
  private KeyValue account(Map<String, KeyValue> found, String name) {
    return found.getOrDefault(name, KeyValue.newBuilder().setKey(key(name)).build());
  }

  private static String account(int number) {
    return Integer.toString(number);
  }

  private ByteString key(String account) {
    return prefix.concat(ByteString.copyFromUtf8(account));
  }

  private static ByteString money(long amount) {
    return ByteString.copyFromUtf8(Long.toString(amount));
  }

  private static long money(KeyValue pair) {
    return pair.getValue().isEmpty() ? 0 : Long.parseLong(pair.getValue().toStringUtf8());
  }

  @Override
  public List<Judgement> judge() {
    return List.of(BankTotal.check(calls.operations(), ACCOUNTS * EACH));
  }
}
