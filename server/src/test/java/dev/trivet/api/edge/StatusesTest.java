package dev.trivet.api.edge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.EtcdTexts;
import dev.trivet.proto.log.Refusal;
import dev.trivet.store.StoreException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class StatusesTest {
  @ParameterizedTest
  @EnumSource(ErrorCode.class)
  void everyRowBecomesItsStatusItsTextAndItsName(ErrorCode code) {
    StatusRuntimeException thrown = Statuses.of(code.exception());
    StatusRuntimeException refused =
        Statuses.ofRejection(Refusal.newBuilder().setCode(code.name()).build());

    assertThat(thrown.getStatus().getCode())
        .isEqualTo(code.grpcCode())
        .isNotEqualTo(Status.Code.OK);
    assertThat(thrown.getStatus().getDescription()).isEqualTo(code.text());
    assertThat(nameIn(thrown)).isEqualTo(code.name());
    assertThat(refused.getStatus().getCode()).isEqualTo(code.grpcCode());
    assertThat(refused.getStatus().getDescription()).isEqualTo(code.text());
    assertThat(nameIn(refused)).isEqualTo(code.name());
  }

  /** What etcd's clients and Kubernetes compare. Source: etcd, api/v3rpc/rpctypes/error.go. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          REQUEST_TOO_LARGE       | INVALID_ARGUMENT    | etcdserver: request is too large
          TOO_MANY_OPERATIONS     | INVALID_ARGUMENT    | etcdserver: too many operations in txn request
          DUPLICATE_KEY           | INVALID_ARGUMENT    | etcdserver: duplicate key given in txn request
          COMPACTED               | OUT_OF_RANGE        | etcdserver: mvcc: required revision has been compacted
          FUTURE_REVISION         | OUT_OF_RANGE        | etcdserver: mvcc: required revision is a future revision
          LEASE_NOT_FOUND         | NOT_FOUND           | etcdserver: requested lease not found
          LEASE_EXISTS            | FAILED_PRECONDITION | etcdserver: lease already exists
          NO_SPACE                | RESOURCE_EXHAUSTED  | etcdserver: mvcc: database space exceeded
          CORRUPT                 | DATA_LOSS           | etcdserver: corrupt cluster
          TOO_MANY_REQUESTS       | RESOURCE_EXHAUSTED  | etcdserver: too many requests
          NO_LEADER               | UNAVAILABLE         | etcdserver: no leader
          STOPPING                | UNAVAILABLE         | etcdserver: server stopped
          OUTCOME_UNKNOWN         | UNAVAILABLE         | etcdserver: request timed out
          UNHEALTHY_CLUSTER       | UNAVAILABLE         | etcdserver: unhealthy cluster
          TOO_FEW_STARTED         | FAILED_PRECONDITION | etcdserver: re-configuration failed due to not enough started members
          MEMBER_NOT_FOUND        | NOT_FOUND           | etcdserver: member not found
          MEMBER_NOT_LEARNER      | FAILED_PRECONDITION | etcdserver: can only promote a learner member
          ROLE_EMPTY              | INVALID_ARGUMENT    | etcdserver: role name is empty
          PERMISSION_NOT_GIVEN    | INVALID_ARGUMENT    | etcdserver: permission not given
          LEARNER_NOT_READY       | FAILED_PRECONDITION | etcdserver: can only promote a learner member which is in sync with leader
          PEER_URL_EXISTS         | FAILED_PRECONDITION | etcdserver: Peer URLs already exists
          TOO_MANY_LEARNERS       | FAILED_PRECONDITION | etcdserver: too many learner members in cluster
          AUTH_NOT_ENABLED        | FAILED_PRECONDITION | etcdserver: authentication is not enabled
          ROOT_USER_NOT_FOUND     | FAILED_PRECONDITION | etcdserver: root user does not exist
          ROOT_ROLE_NOT_GRANTED   | FAILED_PRECONDITION | etcdserver: root user does not have root role
          USER_EXISTS             | FAILED_PRECONDITION | etcdserver: user name already exists
          USER_NOT_FOUND          | FAILED_PRECONDITION | etcdserver: user name not found
          ROLE_EXISTS             | FAILED_PRECONDITION | etcdserver: role name already exists
          ROLE_NOT_FOUND          | FAILED_PRECONDITION | etcdserver: role name not found
          ROLE_NOT_GRANTED        | FAILED_PRECONDITION | etcdserver: role is not granted to the user
          PERMISSION_NOT_GRANTED  | FAILED_PRECONDITION | etcdserver: permission is not granted to the role
          INVALID_AUTH_MANAGEMENT | INVALID_ARGUMENT    | etcdserver: invalid auth management
          """)
  void etcdsClientsKnowTheCodeAndTheText(ErrorCode code, Status.Code status, String text) {
    assertThat(Statuses.of(code.exception()).getStatus())
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(status, text);
  }

  @ParameterizedTest
  @EnumSource(ErrorCode.class)
  void everyRowSurvivesTheWayOverAnotherNode(ErrorCode code) {
    StatusRuntimeException first = Statuses.of(code.exception("seen 5, allowed 4"));

    StatusRuntimeException second = Statuses.of(new CompletionException(first));

    assertThat(second.getStatus().getCode()).isEqualTo(code.grpcCode());
    assertThat(second.getStatus().getDescription()).isEqualTo(first.getStatus().getDescription());
    assertThat(nameIn(second)).isEqualTo(code.name());
  }

  @ParameterizedTest
  @EnumSource(ErrorCode.class)
  void aMessageIsKeptUnlessEtcdsClientsCompareTheText(ErrorCode code) {
    String description =
        Statuses.of(code.exception("seen 5, allowed 4")).getStatus().getDescription();

    assertThat(description)
        .isEqualTo(code.text().startsWith("etcdserver: ") ? code.text() : "seen 5, allowed 4");
  }

  @Test
  void anotherTextOfEtcdsIsKeptAndItsRowIsNamed() {
    StatusRuntimeException changed =
        Statuses.of(ErrorCode.NO_LEADER.exception(EtcdTexts.LEADER_CHANGED));
    StatusRuntimeException timedOut =
        Statuses.of(ErrorCode.OUTCOME_UNKNOWN.exception(EtcdTexts.TIMED_OUT_WITH_LEADER));

    assertThat(changed.getStatus().getDescription()).isEqualTo("etcdserver: leader changed");
    assertThat(nameIn(changed)).isEqualTo("NO_LEADER");
    assertThat(timedOut.getStatus().getDescription())
        .isEqualTo("etcdserver: request timed out, possibly due to previous leader failure");
    assertThat(nameIn(timedOut)).isEqualTo("OUTCOME_UNKNOWN");
    assertThat(Statuses.of(timedOut).getStatus().getDescription())
        .as("over another node")
        .isEqualTo(timedOut.getStatus().getDescription());
  }

  @Test
  void aFuturesWrappersAreTakenOff() {
    Throwable wrapped =
        new CompletionException(new ExecutionException(ErrorCode.NO_LEADER.exception()));

    assertThat(nameIn(Statuses.of(wrapped))).isEqualTo("NO_LEADER");
  }

  @Test
  void aNodeThatCannotReadItsStoreDoesNotClaimThatNothingWasApplied() {
    StatusRuntimeException status = Statuses.of(new StoreException("reading failed"));

    assertThat(status.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(nameIn(status)).isEqualTo("OUTCOME_UNKNOWN");
  }

  @Test
  void anUnclassifiedExceptionIsInternalAndRevealsNoDetails() {
    StatusRuntimeException status = Statuses.of(new IllegalStateException("secret"));

    assertThat(status.getStatus().getCode()).isEqualTo(Status.Code.INTERNAL);
    assertThat(status.getStatus().getDescription()).isEqualTo("internal error");
    assertThat(nameIn(status)).isEqualTo("INTERNAL");
  }

  @Test
  void aRejectionWithAnUnknownCodeIsInternal() {
    StatusRuntimeException status =
        Statuses.ofRejection(Refusal.newBuilder().setCode("NO_SUCH_ROW").setMessage("x").build());

    assertThat(nameIn(status)).isEqualTo("INTERNAL");
    assertThat(status.getStatus().getDescription()).isEqualTo("internal error");
  }

  @Test
  void aStatusWithoutARowsNameIsInternal() {
    assertThat(nameIn(Statuses.of(Status.UNAVAILABLE.asRuntimeException()))).isEqualTo("INTERNAL");
  }

  private static @Nullable String nameIn(StatusRuntimeException status) {
    Metadata trailers = status.getTrailers();
    return trailers == null ? null : trailers.get(Statuses.ERROR_NAME);
  }
}
