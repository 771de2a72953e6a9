package dev.trivet.cli.coordination;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.LeaseIds;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.options.Termination;
import dev.trivet.cli.output.Output;
import dev.trivet.client.KeptLease;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseLeasesResponse;
import dev.trivet.proto.etcd.LeaseStatus;
import dev.trivet.proto.etcd.LeaseTimeToLiveResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "lease", description = "Grant, renew and revoke leases. Lease IDs are hexadecimal.")
public final class LeaseCommand {
  private static final String ID = "ID";

  @Command(
      name = "grant",
      description = "Grant a lease.",
      footer = {
        "The lease is not renewed automatically; see 'lease keep-alive'. -o value prints its ID.",
        "Example: trivet lease grant 60"
      })
  void grant(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "SECONDS",
              converter = Seconds.Whole.class,
              description = "Time to live in seconds, at least 1.")
          long seconds,
      @Option(
              names = "--id",
              paramLabel = ID,
              defaultValue = "0",
              description = "The lease ID (default: random).")
          String id) {
    LeaseGrantResponse granted =
        Blocking.on(connection.client().leases().grantAsync(seconds, LeaseIds.parse(id)));
    String text = LeaseIds.text(granted.getID());
    output.result(granted, text, "lease %s, TTL %d s".formatted(text, granted.getTTL()));
  }

  @Command(
      name = "revoke",
      description = "Revoke a lease and delete its keys.",
      footer = "Example: trivet lease revoke 694d7a2b9f1c3e05")
  void revoke(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = ID, description = "The lease.") String id) {
    var _ = connection.client().leases().revoke(LeaseIds.parse(id));
    output.done("revoked lease " + id);
  }

  @Command(
      name = "keep-alive",
      description = "Renew a lease until interrupted.",
      footer = {
        "Exits with 3 if the lease does not exist or expires.",
        "Example: trivet lease keep-alive 694d7a2b9f1c3e05"
      })
  void keepAlive(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = ID, description = "The lease.") String id,
      @Option(
              names = "--seconds",
              paramLabel = "SECONDS",
              converter = Seconds.Whole.class,
              description = "Stop after this many seconds; 0 means never.")
          long seconds)
      throws InterruptedException {
    TrivetClient client = connection.client();
    LeaseTimeToLiveResponse found = timeToLive(client, id, false);
    KeptLease lease = client.leases().keep(found.getID(), found.getGrantedTTL());
    output.hint("keeping lease %s alive, TTL %d s".formatted(id, found.getGrantedTTL()));
    TrivetException lost = Termination.of(lease.lost(), seconds);
    if (lost != null) {
      throw lost;
    }
    lease.abandon();
    output.done("lease " + id + " is no longer being renewed");
  }

  @Command(
      name = "timetolive",
      description = "Print a lease's remaining time to live.",
      footer = "Example: trivet lease timetolive 694d7a2b9f1c3e05 --keys")
  void timeToLive(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = ID, description = "The lease.") String id,
      @Option(names = "--keys", description = "Also print the attached keys.") boolean withKeys) {
    LeaseTimeToLiveResponse found = timeToLive(connection.client(), id, withKeys);
    output.show(
        () -> found,
        () -> List.of(Long.toString(found.getTTL())),
        () -> {
          output.line(
              "lease %s, granted %d s, %d s left"
                  .formatted(id, found.getGrantedTTL(), found.getTTL()));
          found.getKeysList().forEach(key -> output.line(Output.text(key)));
        });
  }

  @Command(
      name = "list",
      description = "List the IDs of all leases.",
      footer = "Example: trivet lease list")
  void list(@Mixin Connection connection, @Mixin Output output) {
    List<Long> ids = connection.client().leases().list();
    LeaseLeasesResponse.Builder message = LeaseLeasesResponse.newBuilder();
    ids.forEach(id -> message.addLeases(LeaseStatus.newBuilder().setID(id)));
    List<String> texts = ids.stream().map(LeaseIds::text).toList();
    output.show(message::build, () -> texts, () -> texts.forEach(output::line));
  }

  private static LeaseTimeToLiveResponse timeToLive(
      TrivetClient client, String id, boolean withKeys) {
    LeaseTimeToLiveResponse found = client.leases().timeToLive(LeaseIds.parse(id), withKeys);
    if (found.getTTL() < 0) {
      throw ErrorCode.LEASE_NOT_FOUND.exception("no lease " + id);
    }
    return found;
  }
}
