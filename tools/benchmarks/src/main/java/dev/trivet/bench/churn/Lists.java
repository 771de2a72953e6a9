package dev.trivet.bench.churn;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;

/**
 * Lists all objects in pages, one list at a time. A list restarts if its revision is compacted
 * while it runs. Confined to the wire's thread.
 */
final class Lists {
  private static final int PAGE_OBJECTS = 500;

  private final Connections connections;
  private final Tally tally;
  private PageCheck check;
  private boolean isUnderWay;

  Lists(Connections connections, Tally tally) {
    this.connections = connections;
    this.tally = tally;
    this.check = new PageCheck(tally::violated);
  }

  /** Starts a list unless one is running. */
  void begin() {
    if (!isUnderWay) {
      isUnderWay = true;
      check = new PageCheck(tally::violated);
      page(Pods.PREFIX);
    }
  }

  /** Pages are requested from all nodes round-robin, as by a client behind a load balancer. */
  private void page(ByteString from) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(Pods.END)
            .setLimit(PAGE_OBJECTS)
            .setRevision(check.revision())
            .build();
    ChurnResponse.call(
        connections.next(), KVGrpc.getRangeMethod(), request, this::completed, this::failed);
  }

  private void completed(RangeResponse page) {
    check.page(page);
    if (page.getMore() && page.getKvsCount() > 0) {
      page(check.next());
    } else {
      isUnderWay = false;
      tally.listed();
    }
  }

  private void failed(String failure) {
    isUnderWay = false;
    // Only a page after the first names a revision, which may be compacted.
    if (check.revision() > 0 && failure.contains("compacted")) {
      tally.listBegunAgain();
      begin();
    } else {
      tally.failed("a list: " + failure);
    }
  }
}
