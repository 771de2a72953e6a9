package dev.trivet.bench.churn;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;

/**
 * Compacts to the revision of one interval ago, so that newer revisions can be listed and watched.
 * Like an apiserver, it records each compaction in a separate key, whose revision is the next
 * target. Confined to the wire's thread.
 */
final class Compactor {
  private static final ByteString NOTE = ByteString.copyFromUtf8("bench/compact_rev_key");

  private final Connections connections;
  private final Tally tally;
  private long revision;

  /** Compacts to this revision the first time. */
  Compactor(long revision, Connections connections, Tally tally) {
    this.revision = revision;
    this.connections = connections;
    this.tally = tally;
  }

  void compact() {
    long before = revision;
    ChurnResponse.call(
        connections.next(),
        KVGrpc.getPutMethod(),
        PutRequest.newBuilder()
            .setKey(NOTE)
            .setValue(ByteString.copyFromUtf8(Long.toString(before)))
            .build(),
        response -> {
          revision = response.getHeader().getRevision();
          compactTo(before);
        },
        this::failed);
  }

  private void compactTo(long before) {
    ChurnResponse.call(
        connections.next(),
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder().setRevision(before).build(),
        _ -> tally.compacted(),
        this::failed);
  }

  private void failed(String failure) {
    tally.failed("a compaction: " + failure);
  }
}
