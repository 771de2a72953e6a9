package dev.trivet.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.StatusResponse;
import org.junit.jupiter.api.Test;

final class RaftTermsTest {
  private final RaftTerms terms = new RaftTerms();

  @Test
  void risingTermsWithOneLeaderEachPass() {
    observe(1, 4, 1);
    observe(2, 4, 0);
    observe(2, 5, 2);
    observe(1, 5, 2);

    assertThat(terms.judge().passed()).isTrue();
  }

  @Test
  void twoLeadersInOneTermFail() {
    observe(1, 4, 1);
    observe(2, 4, 2);

    assertThat(terms.judge().findings())
        .extracting(Finding::what)
        .containsExactly("term 4 has leaders 1 and 2");
  }

  @Test
  void aTermThatDecreasesFails() {
    observe(1, 4, 0);
    observe(1, 3, 0);

    assertThat(terms.judge().findings())
        .extracting(Finding::what)
        .containsExactly("member 1 went from term 4 to 3");
  }

  private void observe(long member, long term, long leader) {
    terms.observe(
        StatusResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setMemberId(member))
            .setRaftTerm(term)
            .setLeader(leader)
            .build());
  }
}
