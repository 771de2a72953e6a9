package dev.trivet.api.port.grpc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class GrpcCheckTest {
  @Test
  void anotherVersionIsRejected() {
    assertThatThrownBy(() -> GrpcCheck.require("1.87.0", List.of()))
        .hasMessageContaining("tested only with grpc-java 1.86.0, but found version 1.87.0");
  }

  @Test
  void aMissingFieldIsNamed() {
    assertThatThrownBy(() -> GrpcCheck.require(null, List.of("MessageFramer#gone")))
        .hasMessageContaining("MessageFramer#gone is missing");
  }
}
