package dev.trivet.api.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Base64;
import org.junit.jupiter.api.Test;

final class PostPolicyTest {
  @Test
  void aSyntaxErrorNamesItsPosition() {
    String policy = Base64.getEncoder().encodeToString("{\n\"conditions\" []}".getBytes(UTF_8));

    assertThatThrownBy(() -> PostPolicy.parse(policy)).hasMessageContaining("line 2, column 15");
  }
}
