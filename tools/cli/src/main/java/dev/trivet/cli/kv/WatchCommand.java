package dev.trivet.cli.kv;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.KeyOptions;
import dev.trivet.cli.options.Termination;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Watch;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "watch",
    description = "Print changes to a key or range as they happen. Resumes after node failures.",
    footer = {
      "-o value prints only the new values, and an empty line for a deletion.",
      "Example: trivet watch app/ --prefix"
    })
public final class WatchCommand extends ClientAction {

  @Parameters(paramLabel = "KEY", index = "0", description = "The key.")
  private String key = "";

  @Parameters(
      paramLabel = "RANGE_END",
      index = "1",
      arity = "0..1",
      defaultValue = "",
      description = "Watch the keys from KEY up to, but not including, this key.")
  private String rangeEnd = "";

  @Option(names = "--prefix", description = "Watch all keys that start with KEY.")
  private boolean isPrefix;

  @Option(names = "--from-key", description = "Watch KEY and all keys after it.")
  private boolean isFromKey;

  @Option(names = "--prev-kv", description = "Also print the previous value.")
  private boolean isPreviousWanted;

  @Option(
      names = "--rev",
      paramLabel = "REVISION",
      description = "Start at this revision; 0 means now.")
  private long revision;

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "Exit after at least this many changes; 0 means never.")
  private long count;

  @Override
  protected void run() throws InterruptedException {
    CompletableFuture<Void> enough = new CompletableFuture<>();
    AtomicLong seen = new AtomicLong();
    try (Watch watch =
        client()
            .watch(
                request(),
                Termination.orFail(
                    enough,
                    response -> {
                      print(response);
                      if (seen.addAndGet(response.getEventsCount()) >= count && count > 0) {
                        enough.complete(null);
                      }
                    }))) {
      Termination.ofEither(enough, watch.ended());
    }
  }

  private WatchCreateRequest request() {
    KeyOptions keys = KeyOptions.of(key, rangeEnd, isPrefix, isFromKey);
    return WatchCreateRequest.newBuilder()
        .setKey(keys.first())
        .setRangeEnd(keys.end())
        .setStartRevision(revision)
        .setPrevKv(isPreviousWanted)
        .build();
  }

  private void print(WatchResponse response) {
    output.show(
        () -> response,
        () ->
            response.getEventsList().stream()
                .map(event -> Output.text(event.getKv().getValue()))
                .toList(),
        () -> response.getEventsList().forEach(this::print));
  }

  private void print(Event event) {
    String before = event.hasPrevKv() ? "\t" + Output.text(event.getPrevKv().getValue()) : "";
    output.line(
        event.getType()
            + "\t"
            + Output.text(event.getKv().getKey())
            + "\t"
            + Output.text(event.getKv().getValue())
            + before);
  }
}
