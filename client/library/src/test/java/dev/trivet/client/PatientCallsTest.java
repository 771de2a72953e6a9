package dev.trivet.client;

import static dev.trivet.client.Texts.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.VolumesGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How long calls are retried if no node responds, or if all nodes reject them. */
@Timeout(120)
@Tag("system")
final class PatientCallsTest {
  private static final String ANONYMOUS = "127.0.0.1:1";

  @Test
  void aReadThatANodeLeavesUnansweredIsSentAgain() throws IOException {
    try (SmallNode node = SmallNode.start();
        TrivetClient client = connect(node.endpoint(), Duration.ofSeconds(6))) {
      node.ignoresReads(1);

      var found = client.keys().get(bytes("k"));

      assertThat(found).isEmpty();
      assertThat(node.calls()).isEqualTo(2);
    }
  }

  @Test
  void oneKeyIsCountedByASecondNodeWhenTheFirstIsSilent() throws IOException {
    try (SmallNode node = SmallNode.start();
        TrivetClient client = connect(node.endpoint(), Duration.ofSeconds(6))) {
      node.ignoresReads(1);

      var found = client.keys().range(Query.key(bytes("k")).countOnly());

      assertThat(found.getCount()).isZero();
    }
  }

  @Test
  void aReadThatTakesLongIsNotGivenUpForAnother() throws IOException {
    try (SmallNode node = SmallNode.start();
        TrivetClient client = connect(node.endpoint(), Duration.ofSeconds(6))) {
      node.answersTheFirstReadLate();

      assertThat(client.keys().get(bytes("k"))).isEmpty();
    }
  }

  @Test
  void aCountIsNotHedged() throws IOException {
    try (SmallNode node = SmallNode.start();
        TrivetClient client = connect(node.endpoint(), Duration.ofSeconds(6))) {
      node.ignoresReads(1);

      assertCode(
          ErrorCode.UNREACHABLE, () -> client.keys().range(Query.prefix(bytes("k")).countOnly()));

      assertThat(node.calls()).isEqualTo(1);
    }
  }

  @Test
  void aReadWithoutAResponseFailsAsUnreachable() throws IOException {
    try (SmallNode node = SmallNode.start();
        TrivetClient client = connect(node.endpoint(), Duration.ofSeconds(1))) {
      node.ignoresReads(Integer.MAX_VALUE);

      assertCode(ErrorCode.UNREACHABLE, () -> client.keys().get(bytes("k")));
    }
  }

  @Test
  void addingAMemberAtAClosedPortIsNotRetriedForLong() {
    try (TrivetClient client = connect(ANONYMOUS, Duration.ofSeconds(1))) {
      assertCode(ErrorCode.UNREACHABLE, () -> client.cluster().add("n4"));
    }
  }

  @Test
  void everyCallHasTheDeadlineOfItsClient() throws IOException {
    try (SmallNode node =
            SmallNode.with(
                new AdminGrpc.AdminImplBase() {},
                new BlobsGrpc.BlobsImplBase() {},
                new VolumesGrpc.VolumesImplBase() {});
        TrivetClient client = connect(node.endpoint(), Duration.ofHours(1))) {
      assertCode(ErrorCode.UNIMPLEMENTED, () -> client.cluster().status());
      assertCode(ErrorCode.UNIMPLEMENTED, () -> client.blobs().buckets());
      assertCode(ErrorCode.UNIMPLEMENTED, () -> client.volumes().list());

      assertThat(node.deadlines())
          .hasSize(3)
          .allMatch(deadline -> deadline.timeRemaining(TimeUnit.MINUTES) > 1);
    }
  }

  @Test
  void aBlobIsNotSentForEverToAClusterWithoutAMajority() throws IOException {
    PutBlobHeader header = PutBlobHeader.newBuilder().setBucket("b").setKey("k").build();
    ByteString content = ByteString.copyFrom(new byte[1 << 20]);

    try (SmallNode node = SmallNode.with(new RefusesBlobs(ErrorCode.NO_QUORUM_FOR_DATA));
        TrivetClient client = connect(node.endpoint(), TrivetClient.DEADLINE)) {
      assertCode(ErrorCode.NO_QUORUM_FOR_DATA, () -> client.blobs().put(header, content::newInput));
    }
  }

  private static TrivetClient connect(String endpoint, Duration deadline) {
    return TrivetClient.builder(List.of(endpoint)).deadline(deadline).connect();
  }

  private static void assertCode(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            TrivetException.class, error -> assertThat(error.code()).isEqualTo(code));
  }
}
